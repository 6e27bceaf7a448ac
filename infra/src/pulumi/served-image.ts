import { getService } from '@pulumi/gcp/cloudrunv2/getService.js';
import type { Service } from '@pulumi/gcp/cloudrunv2/service.js';
import { all, type Input, type Output, runtime } from '@pulumi/pulumi';
import { visibleText } from '../../../node/src/lib/escape/terminal.ts';
import { withoutMarkup } from '../plain-up/display.ts';
import { holdBack } from './hold-back.ts';
import { resolveInputs } from '../inputs.ts';
import { rolloutProblem } from './rollout.ts';

/**
 * Resolves with `image` once Pulumi has deployed the service, if Cloud Run then sends all its requests to that image.
 * Otherwise the update fails with the reason, and whatever takes this output stays as it is. A preview checks nothing.
 */
export function servedImage(service: Service, image: Input<string>): Output<string> {
  const checked = runtime.isDryRun() ? null : requireServed(service, image);
  return all([image, service.urn, checked]).apply(([served]) => served);
}

async function requireServed(service: Service, image: Input<string>): Promise<void> {
  const { urn, name, location, project } = service;
  // `apply` would skip an unknown value, which --target and --continue-on-error cause even in an update.
  const { values, unknowns, secrets } = await resolveInputs({ urn, image, name, location, project });
  const known = values as Readonly<Record<'urn' | 'image' | 'name' | 'location' | 'project', string>>;
  const isMissing = unknowns.length > 0 || !known.name;
  const problem = isMissing ? 'this update has not deployed it' : await liveProblem(service, known);
  if (problem === null) return;
  const isHidden = [...unknowns, ...secrets].some(([key]) => key === 'image');
  const subject = `the service ${known.urn.split('::').at(-1)!} does not serve ${isHidden ? 'its image' : known.image}`;
  await holdBack(withoutMarkup(visibleText(`${subject}: ${problem}`)));
}

/** Asks Cloud Run, because Pulumi stores a failed update as if it had worked, and misses what others change. */
async function liveProblem(
  parent: Service,
  { image, name, location, project }: Readonly<Record<'image' | 'name' | 'location' | 'project', string>>,
): Promise<string | null> {
  try {
    return rolloutProblem(await getService({ name, location, project }, { parent }), image);
  } catch (thrown) {
    return `it cannot be read: ${(thrown as Error).message}`;
  }
}
