import type { Edit } from '../../support/edited-sources.ts';

const submitter = 'node/src/server/plan-source/plan-submitter.ts';
const deviation = 'infra/src/gate/deviation.ts';

const joinsRun: Edit = [submitter, 'if (test === undefined) return true;', 'return true;'];
const keepsFile: Edit = ['infra/src/plain-up/start-test.ts', 'stored?.md5 === md5Of(location)', 'true'];
const startsAtOnce: Edit = [submitter, 'stackJoinsWithinMs = 300_000', 'stackJoinsWithinMs = 0'];

type Faults = Readonly<Record<string, { readonly foundAs: RegExp; readonly edits: readonly Edit[] }>>;

const wake = 'infra/src/operations/wake';
const fault = (foundAs: RegExp, ...edit: Edit): Faults[string] => ({ foundAs, edits: [edit] });

/** The faults of sleep, waking and time limits, which the nights of a history find on their own. */
export const undoneAtNight: Faults = {
  'test-leaves-machines-stopped': fault(
    /no run/,
    `${wake}/upload-waker.ts`,
    'if (isPending) stopped',
    'if (false) stopped',
  ),
  'answered-test-wakes': {
    foundAs: /needless start/,
    edits: [
      [`${wake}/upload-waker.ts`, 'await this.#tracker.isPending()', 'true'],
      ['infra/src/plain-up/run-test.ts', 'earlier !== null', 'false'],
    ],
  },
  'destroy-wakes': fault(/needless start/, 'infra/src/plain-up/wake.ts', '!isEarlierTest(wanted, version)', 'true'),
  'stopping-machine-is-missed': fault(/no run|missing region/, `${wake}/machines.ts`, 'nowMs() < deadlineMs', 'false'),
  'failed-start-is-final': fault(
    /missing region/,
    'infra/src/operations/follow-upload.ts',
    'await wake?.()',
    'undefined',
  ),
  'majority-starts-alone': fault(
    /missing region/,
    'infra/src/cloud/commands/upload.ts',
    'found.some(isStopped)',
    'false',
  ),
  'limit-cuts-test-off': fault(/cut off/, `${wake}/time-limit.ts`, 'await whyBusy(machines)', "'no'"),
  'restart-cuts-run-off': fault(/cut off/, `${wake}/time-limit.ts`, 'await whyBusy(machines)', 'null'),
};

const rule = 'node/src/load/judge/baseline';
const past = 'infra/src/gate/past-tests.ts';

/** The faults of the comparison with a baseline, which the histories of revisions find. */
export const undoneInGate: Faults = {
  'uncompared-test-passes': fault(/false pass/, `${rule}/comparison.ts`, 'failure !== null &&', 'false &&'),
  'plain-up-sets-baseline': fault(/false pass|wrong baseline/, past, 'isAccepted || !isSinceStrict(version)', 'true'),
  'broken-run-sets-baseline': fault(/needless failure|wrong baseline/, past, 'isBroken(report)', 'false'),
  'last-run-is-baseline': fault(
    /needless failure|false pass/,
    `${rule}/margin.ts`,
    'reports.map(',
    'reports.slice(0, 1).map(',
  ),
  'median-ignores-acceptance': fault(
    /needless failure|wrong baseline/,
    `${rule}/passes.ts`,
    'pass.isAccepted || chosen',
    'chosen',
  ),
  'rollback-is-forgotten': fault(/false pass|wrong baseline/, past, 'if (returnedTo < 0)', 'if (true)'),
  'absent-region-sets-baseline': fault(/wrong baseline/, past, 'absenceIn(report) === null', 'true'),
  'failed-rollout-is-promoted': fault(
    /has not reached/,
    'infra/src/pulumi/rollout.ts',
    ' && ready === created) return null',
    ') return null',
  ),
  'failed-threshold-hides-lost-node': fault(
    /a lost node/,
    `${rule}/comparison.ts`,
    'exitCodeOf({ ...report, thresholds, responseChanges: [] })',
    'thresholds.every(({ passed }) => passed) ? 0 : 99',
  ),
};

/** The faults that the histories must find, each with the edits that bring it back and the promise that it breaks. */
export const undoneFixes: Faults = {
  ...undoneAtNight,
  ...undoneInGate,
  'older-run-passes': {
    foundAs: /false pass/,
    edits: [joinsRun, [deviation, "versionOf(run.submission ?? '') === submission", 'true']],
  },
  'uploaded-file-stays': {
    foundAs: /another file/,
    edits: [
      keepsFile,
      [submitter, 'test.files === filesDigestIn(plan.submissionId)', 'true'],
      [deviation, 'files !== undefined', 'false'],
    ],
  },
  'uploaded-file-blocks-tests': { foundAs: /needless failure/, edits: [keepsFile] },
  'late-region-passes': {
    foundAs: /false pass.*no load from/,
    edits: [
      startsAtOnce,
      [deviation, 'silent.length === 0', 'true'],
      [
        'node/src/server/plan-source/source.ts',
        'stackRegions !== undefined && { expectedRegions',
        'false && { expectedRegions',
      ],
    ],
  },
  'late-region-fails': { foundAs: /needless failure/, edits: [startsAtOnce] },
  'changed-load-passes': { foundAs: /false pass/, edits: [[deviation, 'report.loadChanges.length > 0', 'false']] },
  'upload-forgets-variables': {
    foundAs: /did not go to staging/,
    edits: [['node/src/server/plan-source/with-files.ts', 'uploadVariables === false', 'true']],
  },
  'refresh-starts-load': {
    foundAs: /started again/,
    edits: [
      ['infra/src/plan/test-request.ts', "'detectMd5hash',", ''],
      ['infra/src/plan/test-request.ts', 'object: requestObject', 'object: planObject'],
    ],
  },
  'next-run-takes-result': {
    foundAs: /no outcome: submit/,
    edits: [['node/src/cli/cluster/follow-run.ts', 'await keptResult(client, runId)', 'null']],
  },
  'stop-hits-earlier-run': {
    foundAs: /load after its stop/,
    edits: [['node/src/cluster/replica-result.ts', 'this.#unconfirmed = entries;', '']],
  },
};
