import { statusFolder } from '../../../node/src/for-infra/nodes.ts';
import { planWarnings } from '../cloud/checks.ts';
import { configBucketOf, planObject } from '../components/buckets.ts';
import type { StackConfig } from '../config/schema.ts';
import type { DeployedPlan } from '../plan-file.ts';
import type { DeployHooks } from '../program.ts';
import { checkStopped, checkVoters, revisionProblem, stopCommandOf } from './checks.ts';
import type { UpContext } from './context.ts';
import { waitForTest } from './wait.ts';

/** Returns the hooks with which plain `pulumi up` does what `tutti cloud` does before and after it runs Pulumi. */
export function plainUpHooks(context: UpContext, config: StackConfig, deployed: DeployedPlan | null): DeployHooks {
  const { isPreview, progress } = context;
  return {
    async beforeChanges() {
      if (deployed !== null) for (const warning of planWarnings(deployed.plan, config)) progress(warning);
      if (config.wait && config.keys === 'external')
        progress('warning: new nodes start only after tutti cloud keys, so create them without tutti:wait');
      await checkVoters(context, config);
    },
    async beforeRevision(bucket, digest) {
      const problem = await revisionProblem(context, config, bucket, digest);
      if (problem !== null) await context.abort(problem);
    },
    async afterChanges(bucket, submission) {
      if (isPreview) return null;
      progress(directions(config, bucket));
      const isStopped = await checkStopped(context, config);
      if (!config.wait || deployed === null || submission === null) return null;
      return waitForTest(context, config, { deployed, bucket, submission, isStopped });
    },
  };
}

const directions = (config: StackConfig, bucket: string): string =>
  [
    `the results go to gs://${bucket}, which pulumi destroy ${config.keepResults ? 'keeps' : 'deletes'}`,
    `to see what became of each plan: gcloud storage cat 'gs://${bucket}/${statusFolder}*'`,
    `to run a plan: gcloud storage cp PLAN gs://${configBucketOf(config)}/${planObject}`,
    `to stop a run: ${stopCommandOf(config)}`,
  ].join('\n');
