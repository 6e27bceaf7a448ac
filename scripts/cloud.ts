import { main } from '../infra/src/cloud/main.ts';
import { avoidExitDeadlock } from '../node/src/lib/process/exit-deadlock.ts';

avoidExitDeadlock();

/** `scripts/cloud`: the commands are in infra/src/cloud/commands. */
await main(process.argv.slice(2));
