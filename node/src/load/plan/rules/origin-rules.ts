import { scanTemplate, variablesOf } from '../../syntax/template.ts';
import type { PlanDraft } from '../draft/draft.ts';
import { allSteps, type PlacedStep, scenarioSteps, sequencesIn, withInnerSteps } from '../draft/steps.ts';
import { writtenFields } from '../draft/written-fields.ts';
import { areAllElsewhere, type Origins, strayCredentials, trustedOrigins, writtenOrigin } from '../origins.ts';
import { atKey, type Path, type Violation } from '../problems.ts';
import { at } from '../raw-values.ts';
import { customHeaders } from './plan-variables.ts';
import { setBy, settersIn } from './step-variables.ts';
import { isCredential } from '../../syntax/values/headers.ts';

/** Refuses plans that seem to send credentials where they do not go. */
export function originViolations(plan: PlanDraft): readonly Violation[] {
  const { baseUrl, credentialOrigins } = plan.config ?? {};
  if (typeof baseUrl !== 'string' || credentialOrigins === null) return [];
  const origins = { baseUrl, credentialOrigins: (credentialOrigins ?? []).map((each) => each ?? '') };
  return [...strayHeaders(plan, origins), ...authViolations(plan, origins)];
}

/** Lists the address of a step that sends a request. A gRPC call to `baseUrl` has an empty one. */
export function addressIn(placed: PlacedStep): readonly { readonly text: string; readonly path: Path }[] {
  const written = writtenFields(placed, 'template').filter(({ place }) => place === 'path');
  return written.length === 0 && placed.step.grpc != null ? [{ text: '', path: placed.path }] : written;
}

/** Returns a function that fills the plan's variables into the origin of an address, unless a step changes them. */
export function originFiller(plan: PlanDraft): (address: string) => string {
  const changing = new Set(settersIn(sequencesIn(plan).flat()).map(({ name }) => name));
  const fill = (found: string, name: string): string => {
    const value = at(plan.variables, name);
    return (typeof value === 'string' || typeof value === 'number') && !changing.has(name) ? String(value) : found;
  };
  return (address) =>
    address.replace(/^(?:\w+:\/\/[^/?]*|\$\{[\w-]+\})/, (start) => start.replace(/\$\{([\w-]+)\}/g, fill));
}

/** The plan may mean one token for two APIs, or may have overlooked the header, so it has to say which. */
function strayHeaders(plan: PlanDraft, origins: Origins): readonly Violation[] {
  const credentials = customHeaders(plan.config)
    .filter(([name, value]) => isCredential({ name, value: String(value) }))
    .map(([name, value]) => ({ name, reads: variablesOf(scanTemplate(String(value)).parts) }));
  const trusted = trustedOrigins(origins);
  if (credentials.length === 0 || trusted.includes(null, 1)) return [];
  const [filled, sequences] = [originFiller(plan), sequencesIn(plan)];
  const namesSetIn = (steps: readonly PlacedStep[]): readonly string[] => settersIn(steps).map(({ name }) => name);
  const ofSteps = namesSetIn(sequences.flat()).filter((name) => at(plan.variables, name) === undefined);
  return sequences.flatMap((sequence, position) => {
    // A step omits a general header until its variables are set, as a login at another host does.
    const unset = new Set(ofSteps);
    if (position > 0) for (const name of namesSetIn(sequences[0]!)) unset.delete(name);
    return withInnerSteps(sequence).flatMap((placed) => {
      const { request, websocket, grpc } = placed.step;
      const own = Object.keys((request ?? websocket)?.headers ?? grpc?.metadata ?? {}).map((each) =>
        each.toLowerCase(),
      );
      const names = credentials
        .filter(({ name, reads }) => !own.includes(name.toLowerCase()) && !reads.some((each) => unset.has(each)))
        .map(({ name }) => name);
      for (const name of setBy(placed)) unset.delete(name);
      return addressIn(placed).flatMap(({ text, path }) => {
        const origin = writtenOrigin(filled(text));
        const isStray = origin !== null && !trusted.includes(origin) && names.length > 0;
        return isStray ? { path, message: strayCredentials(names, origin) } : [];
      });
    });
  });
}

function authViolations(plan: PlanDraft, origins: Origins): readonly Violation[] {
  const owners = [
    { auth: plan.config?.auth, path: ['config', 'auth'], steps: () => allSteps(plan) },
    ...(plan.scenarios ?? []).map((scenario, index) => ({
      auth: scenario.auth,
      path: ['scenarios', index, 'auth'],
      steps: () => withInnerSteps(scenarioSteps(scenario, [])),
    })),
  ];
  return owners.flatMap(({ auth, path, steps }) => {
    if (auth == null) return [];
    // A node gives out Google's token for the origin of baseUrl alone, because any server could reuse it.
    if (auth.type === 'google' && origins.credentialOrigins!.length > 0)
      return atKey(
        path,
        'the token of Google goes only to baseUrl; remove "credentialOrigins", and give the steps to other origins their own headers',
      );
    const addresses = steps().flatMap((each) => addressIn(each).map(({ text }) => text));
    if (!areAllElsewhere(origins, addresses)) return [];
    return atKey(
      path,
      `is never sent, because no step goes to the origin of baseUrl; add "credentialOrigins: ['${writtenOrigin(addresses[0]!)!}']" to "config", or remove it`,
    );
  });
}
