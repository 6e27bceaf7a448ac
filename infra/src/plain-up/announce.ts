// Says whether an update starts a run, and why.
import { visibleText } from '../../../node/src/lib/escape/terminal.ts';
import { dateOf } from '../gate/describe.ts';
import { hasTextOf, latestTest, ownTests, type StackVersions, type TestVersion } from '../gate/stack-tests.ts';
import { baselineOf } from '../config/gate.ts';
import { passCountOf } from '../gate/past-tests.ts';
import type { Plan } from '../../../node/src/load/plan/plan.ts';
import type { StackConfig } from '../config/schema.ts';
import { isUnknown } from '../config/unknown.ts';
import { identityMetadata, type TestIdentity } from '../plan/test-request.ts';

/** Says why this test needs a run, given what the bucket held before the update. Returns null if it needs none. */
export function changeOf(before: StackVersions, identity: TestIdentity): string | null {
  const last = before.requests.findLast(({ isLive }) => isLive) ?? before.tests.at(-1);
  if (last === undefined) return "this is the stack's first test";
  if ('test' in last && last.test !== undefined) return 'the stack has a plan again';
  const { files, triggers } = identityMetadata(identity);
  const changes = [
    last.metadata.triggers !== triggers && 'the revision or a trigger has changed',
    !hasTextOf(last, identity) && 'the plan or a variable has changed',
    last.metadata.files !== files && 'a file of the plan has changed',
  ].filter((change) => change !== false);
  if (changes.length > 0) return changes.join(', and ');
  return latestTest(before) === undefined ? 'the last update did not start its test' : null;
}

export const startsRun = (change: string | null): string =>
  `this update starts a run, because ${change ?? 'it replaces the test'}`;

export const startsNoRun = ({ uploadedAt }: TestVersion): string =>
  `this update starts no new run, because the revision, the triggers, the plan and its files are the same as on ${dateOf(uploadedAt)}`;

/**
 * Warns that an update takes the stack back to an earlier revision, or returns null. A checkout with an old stack file looks just
 * like a rollback, and would restore a laxer baseline although the service has not changed.
 */
export function rollbackWarning(
  before: StackVersions,
  config: StackConfig,
  plan: Pick<Plan, 'baselineThresholds'> = {},
): string | null {
  const { revision } = config;
  const revisions = ownTests(before).map(({ test }) => test?.revision);
  const last = revisions.at(-1);
  if (passCountOf(baselineOf(config, plan)) === null || revision === undefined || last === undefined) return null;
  if (revision === last || !revisions.includes(revision)) return null;
  return visibleText(
    `this update goes back from ${last} to ${revision}, and so to the baseline of that time if that revision has passed; ` +
      `if your service still runs ${last}, name that as tutti:revision, which also undoes this`,
  );
}

/** Returns the sentence of a preview. `identity` is null while a variable is unknown. */
export function forecast(before: StackVersions | null, identity: TestIdentity | null, isReplaced: boolean): string {
  if (before === null) return 'this update starts a run if the test has changed, which this preview could not check';
  if (before.isNew) return startsRun("this is the stack's first test");
  if (identity === null || identity.triggers.some(isUnknown))
    return 'this update starts a run if the revision, a trigger or a variable changes; some of them are not known yet';
  const change = changeOf(before, identity);
  return change === null && !isReplaced ? startsNoRun(latestTest(before)!) : startsRun(change);
}
