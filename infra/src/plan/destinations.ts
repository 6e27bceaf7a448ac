import { authsOf, loadsResources, requestOf } from '../../../node/src/load/plan/steps.ts';
import { nodesOf, sequencesOf, variablesSetIn, wholeFlowOf } from '../../../node/src/load/plan/flow.ts';
import type { Plan } from '../../../node/src/load/plan/plan.ts';
import type { SecretValues } from '../../../node/src/load/plan/secrets.ts';
import { parseHostPattern } from '../../../node/src/load/syntax/values/host-patterns.ts';

interface Destination {
  /** Null if it is known only during the run. */
  readonly host: string | null;
  readonly isPlain: boolean;
  /** Says where the plan names it, in words that follow "the host". */
  readonly place: string;
  /** False if the plan may never connect to it. */
  readonly isCertain: boolean;
}

/** Lists the hosts to which a run connects: its proxy, or else its targets. `values` fill the plan's templates. */
export function hostsOf(plan: Plan, values: SecretValues): readonly Destination[] {
  const { proxy, resolve } = plan;
  const ofProxy = (url: string): Destination => ({
    ...originOf(filled(url.includes('://') ? url : `http://${url}`, values)),
    place: 'in config.proxy',
    isCertain: true,
  });
  const diverted = (one: Destination): Destination =>
    resolve?.host === one.host ? { ...one, host: resolve.address, place: 'in config.resolveTargetAddr' } : one;
  return proxy === undefined ? destinationsOf(plan, values).map(diverted) : [ofProxy(proxy)];
}

/** Returns whether a plan has a URL or a proxy with TLS, or a URL that is known only during the run. */
export const mayUseTls = (plan: Plan, values: SecretValues): boolean =>
  /^https:/i.test(filled(plan.proxy ?? '', values)) || destinationsOf(plan, values).some(({ isPlain }) => !isPlain);

/** Lists where the steps, the requests for tokens and the queries to Prometheus go. */
function destinationsOf(plan: Plan, values: SecretValues): readonly Destination[] {
  const sequences = sequencesOf(plan).filter(({ weight }) => weight > 0);
  const changing = new Set(sequences.flatMap((each) => variablesSetIn(plan, each)));
  const constants = (plan.variables ?? []).filter(({ name }) => !changing.has(name));
  const known = { ...values, ...Object.fromEntries(constants.map(({ name, text }) => [name, text])) };
  const base = { ...originOf(filled(plan.baseUrl, values)), place: 'in config.baseUrl' };
  const ofUrl = (template: string, place: string, isCertain: boolean): Destination => {
    const url = filled(template, known);
    if (/^https?:\/\//i.test(url)) return { ...originOf(url), place, isCertain };
    // A variable at the start may turn out to be a path or a whole URL.
    return url.startsWith('${') ? { ...base, isPlain: false, isCertain: false } : { ...base, isCertain };
  };
  const ofSequences = sequences.flatMap((sequence) => {
    const branches = nodesOf(wholeFlowOf(sequence)).filter(({ type }) => type === 'if' || type === 'forEach');
    const optional = new Set(nodesOf(branches).flatMap((node) => ('step' in node ? node.step : [])));
    const ofSteps = sequence.steps.flatMap((step, at) => {
      const path = requestOf(step)?.path;
      if (path === undefined) return [];
      const { host } = originOf(path);
      const own = ofUrl(path, host === null ? 'of a step' : `${host} of a step`, !optional.has(at));
      return loadsResources(step) ? [own, ...step.resources.hosts.map(ofResources)] : own;
    });
    const auth = authsOf(plan, sequence).find(({ type }) => type === 'oauth2');
    return auth?.type === 'oauth2' ? [...ofSteps, ofUrl(auth.tokenUrl, 'in auth.tokenUrl', true)] : ofSteps;
  });
  const { prometheus } = plan.monitoring ?? {};
  if (prometheus === undefined) return ofSequences;
  return [
    ...ofSequences,
    { ...originOf(filled(prometheus, values)), place: 'in monitoring.prometheus', isCertain: true },
  ];
}

function ofResources(pattern: string): Destination {
  const { hostname, isWildcard } = parseHostPattern(pattern)!;
  const host = isWildcard ? null : hostname;
  return { host, isPlain: false, place: `${pattern} in resources.hosts`, isCertain: false };
}

const filled = (template: string, values: SecretValues): string =>
  template.replace(/\$\{([^}]*)\}/g, (written, name: string) => values[name] ?? written);

function originOf(url: string): Pick<Destination, 'host' | 'isPlain'> {
  const [, host = ''] = /^https?:\/\/(?:[^/?#]*@)?(\[[^\]]*\]|[^:/?#]*)/i.exec(url) ?? [];
  const parsed = host.includes('${') ? null : URL.parse(`http://${host}`);
  return { host: parsed?.hostname ?? null, isPlain: /^http:/i.test(url) };
}
