// With `--import`, makes a node behave like a later release, for which thresholds need a new log format.
import { editWhileLoading } from './edited-sources.ts';

const row = `{ number: baseFormat + 1, feature: 'thresholds', isUsedBy: ({ plan }) => plan?.thresholds !== undefined }`;

editWhileLoading([['node/src/cluster/state/formats.ts', 'LogFormat[] = [];', `LogFormat[] = [${row}];`]]);
