/** What plain `pulumi up` does when Google refuses a resource (docs/adr/0159-retries-within-one-update.md). */

import { ErrorHook, type ErrorHookArgs, type ResourceTransformation, runtime } from '@pulumi/pulumi';
import { isAfterCreation, isZoneError, propagationReasonOf, retryPausesSecs } from '../google/provider-errors.ts';
import type { StackConfig } from '../config/schema.ts';
import { planCluster } from '../plan/cluster-plan.ts';
import { zonesOf } from '../plan/regions.ts';
import type { UpContext } from './context.ts';

type Context = Pick<UpContext, 'isPreview' | 'pause' | 'progress' | 'warn'>;
type Failure = Pick<ErrorHookArgs, 'errors' | 'failedOperation' | 'name' | 'newInputs' | 'type'>;

/** Granting a role or enabling an API twice does no harm. */
const isIdempotent = (type: string): boolean => /IAMMember$|^gcp:projects\/service:/i.test(type);

/** Returns the transformations that attach `errorHandler` to each resource of Google; none if the engine has no hooks. */
export async function errorHandling(context: Context, config: StackConfig): Promise<ResourceTransformation[]> {
  // Pulumi's mocks claim to support hooks, but cannot register them.
  if (!('registerErrorHook' in (runtime.getMonitor() ?? {}))) return [];
  const hook = new ErrorHook(`tutti-${config.project}-${config.stack}`, errorHandler(context, config));
  try {
    // The SDK has no public way to ask whether the engine is new enough.
    await (hook as { readonly __registered?: Promise<void> }).__registered;
  } catch {
    return [];
  }
  const hooks = { onError: [hook] };
  return [({ type, props, opts }) => (type.startsWith('gcp:') ? { props, opts: { ...opts, hooks } } : undefined)];
}

/** Returns a function that tells the user what a failure means, and resolves with whether Pulumi should try again. */
export function errorHandler(context: Context, config: StackConfig): (failure: Failure) => Promise<boolean> {
  const told = new Set<string>();
  // After Ctrl-C, Pulumi waits for this hook. It interrupts the program, but may reach only its parent, infra/use-node.cjs.
  const parent = process.ppid;
  const isCancelled = (): boolean => process.ppid !== parent;
  return async (failure) => {
    const { errors, failedOperation, name, type } = failure;
    // The newest error comes first.
    const [error = ''] = errors;
    if (context.isPreview || failedOperation === 'delete') return false;
    const isNew = failedOperation === 'create';
    if (isNew && isZoneError(error)) await adviseOnZone(context, config, failure);
    const reason = propagationReasonOf(error);
    if (reason === null) return false;
    const secs = retryPausesSecs[errors.length - 1];
    // A second attempt would fail with "already exists", and Pulumi would then forget the resource.
    if (secs === undefined || (isNew && !isIdempotent(type) && isAfterCreation(error))) {
      await context.warn(`${name}: if the API or the account is new, repeat this update in a few minutes`);
      return false;
    }
    // A mistyped account gives the same error, so the user should see it before the wait.
    if (!told.has(reason))
      context.progress(`${reason}; retrying for up to 10 minutes after this error: ${error.trim()}`);
    told.add(reason);
    for (let left = secs; left > 0 && !isCancelled(); left -= 1) await context.pause(1000);
    return !isCancelled();
  };
}

async function adviseOnZone({ warn }: Context, config: StackConfig, { name, newInputs }: Failure): Promise<void> {
  const node = planCluster(config).nodes.find((one) => [one.name, `${one.name}-data`].includes(name));
  const zone: unknown = newInputs?.zone;
  if (node === undefined || typeof zone !== 'string') return;
  // Following this advice again and again goes through all zones.
  const chosen = zonesOf(node.region, config.zones);
  const next = chosen[(chosen.indexOf(zone) + 1) % chosen.length]!;
  const other = next === zone ? zonesOf(node.region).find((one) => one !== zone)! : next;
  await warn(
    `${zone} has no capacity for node ${node.id}. If the node has never started, run \`pulumi config set --path tutti:nodeZones.${node.id} ${other}\`, ` +
      'and then repeat this update. Otherwise try later, because a node that moves loses its disk',
  );
}
