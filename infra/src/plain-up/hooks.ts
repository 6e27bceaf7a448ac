import { statusFolder } from '../../../node/src/for-infra/nodes.ts';
import { planWarnings } from '../operations/checks.ts';
import { isResultDeleted } from '../gate/earlier-outcome.ts';
import { isStopped } from '../google/compute.ts';
import { requireUsableMachineType } from '../operations/machine-type.ts';
import { oldNodesProblem, oldRelease } from '../operations/old-nodes.ts';
import { configBucketOf } from '../components/buckets.ts';
import { baselineOf, labelOf } from '../config/gate.ts';
import type { StackConfig } from '../config/schema.ts';
import type { DeployedPlan } from '../plan-file.ts';
import { planObject, requestPlaces } from '../plan/test-request.ts';
import type { DeployHooks } from '../program.ts';
import { identityOf, noteNewRevision } from './start-test.ts';
import { latestTest, placeFor, readVersions, type StackVersions } from '../gate/stack-tests.ts';
import { changeOf, forecast, rollbackWarning } from './announce.ts';
import { checkKeys, checkVoters, revisionProblem, stopCommandOf, unlessUnreadable } from './checks.ts';
import type { UpContext } from './context.ts';
import { previewTest, runTest } from './run-test.ts';
import { beginUpgrade, endUpgrade } from './upgrade.ts';
import { machinesFor, shouldWakePools } from './wake.ts';

/**
 * Returns the hooks that start a stack's test. For plain `pulumi up` (`isPlain`), they also do what `tutti cloud` does
 * before and after it runs Pulumi. `deployed` is null without a plan, and in a preview that does not know its variables.
 */
export function updateHooks(
  context: UpContext,
  config: StackConfig,
  deployed: DeployedPlan | null,
  isPlain: boolean,
): DeployHooks {
  const { isPreview, progress, storage } = context;
  const configBucket = configBucketOf(config);
  const waits = isPlain && config.wait;
  let before: StackVersions | null = null;
  let isUpgrade = false;
  return {
    async beforeChanges() {
      if (isPlain) {
        if (deployed !== null) for (const warning of planWarnings(deployed.plan, config)) progress(warning, 'warning');
        if (config.wait && config.keys === 'external')
          progress('new nodes start only after tutti cloud keys, so create them without tutti:wait', 'warning');
        await checkVoters(context, config);
        await unlessUnreadable(context, 'whether the machine type can change', () =>
          requireUsableMachineType(context.compute, config, progress),
        );
      }
      isUpgrade = await beginUpgrade(context, config);
      if (isUpgrade && isPreview && config.runtime.kind === 'gce')
        progress(
          `${oldRelease} has deployed this stack; after this update, running machines start no test until tutti cloud roll has restarted them`,
          'warning',
        );
      if (deployed === null && config.plan === undefined) return requestPlaces.usual;
      const versions = await unlessUnreadable(context, 'which tests have run', () =>
        readVersions(storage, configBucket),
      );
      before = versions;
      if (deployed === null) return requestPlaces.usual;
      checkKeys(context, config, deployed);
      const identity = identityOf(deployed, config);
      if (versions !== null && !isPreview)
        await unlessUnreadable(context, 'whether the last test overlaps this update', () =>
          noteNewRevision(storage, configBucket, versions, identity),
        );
      const place = versions === null ? requestPlaces.unreachable : placeFor(versions, identity);
      if (place.object !== planObject || (baselineOf(config, deployed.plan) ?? labelOf(config)) === undefined)
        return place;
      // A test that the provider uploads has neither, and could pass without its thresholds.
      const keys = `tutti:baseline and ${config.revision === undefined ? 'tutti:label' : 'the label from tutti:revision'}`;
      if (versions === null)
        await context.abort(
          `${keys} need access to gs://${configBucket}; try again, or remove those keys and any thresholds on the baseline`,
        );
      progress(
        `${keys} apply only once the plan or a trigger changes, because this test dates from before them`,
        'warning',
      );
      return place;
    },
    async beforePools() {
      const isUnchanged =
        before !== null && deployed !== null && changeOf(before, identityOf(deployed, config)) === null;
      const test = waits && isUnchanged ? latestTest(before!) : undefined;
      const isGone =
        test && (await unlessUnreadable(context, 'whether the result exists', () => isResultDeleted(context, test)));
      if (!isGone) return shouldWakePools(context, config);
      // Pulumi decides on a replacement only after the pools.
      progress('stopped pools stay stopped, because the result is gone; after --replace, one more update starts them');
      return false;
    },
    afterRequest(isPlanned) {
      if (isPreview) progress(forecast(before, deployed && identityOf(deployed, config), isPlanned));
      const rollback = before && rollbackWarning(before, config, deployed?.plan);
      if (rollback) progress(rollback, 'warning');
    },
    async beforeRevision(bucket, digest) {
      const problem = isPlain ? await revisionProblem(context, config, bucket, digest) : null;
      if (problem !== null) await context.abort(problem);
    },
    async afterChanges(resultsBucket, object, declare = () => Promise.resolve()) {
      const wanted =
        deployed === null || object === null ? null : { config, deployed, configBucket, resultsBucket, object, before };
      if (isPreview) return waits ? previewTest(context, wanted) : null;
      if (isUpgrade) await endUpgrade(context, config, resultsBucket);
      if (isPlain) progress(directions(config, resultsBucket));
      const machines = machinesFor(context, config, resultsBucket);
      // `tutti cloud up` starts them afterwards in any case.
      const stopped = isPlain ? (await machines.list()).filter(isStopped).map(({ id }) => id) : [];
      const remedy =
        config.runtime.kind === 'gce'
          ? 'only a test that has yet to run starts them'
          : 'the next pulumi up starts them';
      if (stopped.length > 0) progress(`stopped nodes: ${stopped.join(', ')}; ${remedy}`);
      const oldNodes = await unlessUnreadable(context, 'which release the nodes run', () => oldNodesProblem(machines));
      if (oldNodes !== null && isPlain) progress(oldNodes, 'warning');
      // `tutti cloud` says what to do itself, and its roll must go on after the update.
      if (wanted === null || (oldNodes !== null && !isPlain)) return null;
      return runTest(context, wanted, { machines, declare, waits, oldNodes });
    },
  };
}

const directions = (config: StackConfig, bucket: string): string =>
  [
    `the results go to gs://${bucket}, which pulumi destroy ${config.keepResults ? 'keeps' : 'deletes'}`,
    `to see the status of each plan: gcloud storage cat 'gs://${bucket}/${statusFolder}*'`,
    `to run a plan: gcloud storage cp PLAN gs://${configBucketOf(config)}/${planObject}`,
    `to stop a run: ${stopCommandOf(config)}`,
  ].join('\n');
