import type { StackConfig } from '../../config/schema.ts';
import { planCluster } from '../../plan/cluster-plan.ts';
import type { CloudContext, CommandOptions } from '../command.ts';
import { CloudFailure } from '../../failure.ts';

/** How long `run` waits for the user to grant the role. The nodes' time limit allows for it. */
export const grantingMinutes = 15;

/** Lists the service accounts whose identity tokens the nodes send. */
export const nodeAccounts = (config: StackConfig): readonly string[] =>
  config.serviceAccount !== undefined
    ? [config.serviceAccount]
    : planCluster(config).nodes.map(({ accountId }) => `${accountId}@${config.project}.iam.gserviceaccount.com`);

/** Only the audience of a self-signed token ends with a star, and only IAP takes such a token. */
const isBehindIap = ({ signTokens, settings }: StackConfig): boolean =>
  signTokens === true && settings.PLAN_GOOGLE_AUDIENCES?.includes('/*') === true;

/** Returns the role that admits the nodes to the target. */
export const targetRole = (config: StackConfig): string =>
  isBehindIap(config) ? 'roles/iap.httpsResourceAccessor' : 'roles/run.invoker';

/** Says how to let the nodes call a private service of Cloud Run. */
export const grantLines = (config: StackConfig): readonly string[] => [
  `the accounts of the nodes need ${targetRole(config)} on the target, which may take some minutes to apply`,
  'replace SERVICE, PROJECT and REGION with those of the target, and run:',
  ...nodeAccounts(config).map((account) =>
    isBehindIap(config)
      ? `  gcloud iap web add-iam-policy-binding --resource-type=cloud-run --service=SERVICE --project=PROJECT --region=REGION --member=serviceAccount:${account} --role=roles/iap.httpsResourceAccessor`
      : `  gcloud run services add-iam-policy-binding SERVICE --project=PROJECT --region=REGION --member=serviceAccount:${account} --role=roles/run.invoker`,
  ),
];

/**
 * Waits until the user says that the role is granted, unless `--yes` is given. Google grants no role to an account that
 * does not exist yet, so this cannot come earlier. Rejects with a CloudFailure if the user declines or takes too long.
 */
export async function awaitGrants(context: CloudContext, options: CommandOptions): Promise<void> {
  if (options.yes === true) return;
  const timeout = AbortSignal.timeout(grantingMinutes * 60_000);
  const { confirm } = context.boundTo(AbortSignal.any([context.signal, timeout]));
  if (await confirm?.(`Do the accounts have the role? Answer within ${grantingMinutes} minutes to start the plan.`))
    return;
  context.signal.throwIfAborted();
  throw new CloudFailure(`${timeout.aborted ? 'no answer' : 'cancelled'}; the plan was not started`);
}
