import {
  nodesOf,
  type Plan,
  requestOf,
  type SecretValues,
  sequencesOf,
  variablesSetIn,
  wholeFlowOf,
} from '../../../node/src/load/plans.ts';
import { type Obstacle, whyUnreachable } from '../plan-limits.ts';

/** Lists the hosts of a plan that the nodes may not reach. `values` fill its templates, and are never shown. */
export function unreachableHosts(plan: Plan, values: SecretValues = {}): readonly Obstacle[] {
  const { proxy, resolve } = plan;
  const ofProxy = (url: string): Destination => ({
    ...originOf(filled(url.includes('://') ? url : `http://${url}`, values)),
    place: 'in config.proxy',
    isCertain: true,
  });
  const diverted = (one: Destination): Destination =>
    resolve?.host === one.host ? { ...one, host: resolve.address, place: 'in config.resolveTargetAddr' } : one;
  const hops = proxy === undefined ? destinationsOf(plan, values).map(diverted) : [ofProxy(proxy)];
  const found = new Map<string, boolean>();
  for (const { host, place, isCertain } of hops) {
    const why = host === null ? null : whyUnreachable(host);
    if (why === null) continue;
    const problem = `the host ${place} ${why.problem}`;
    found.set(problem, found.get(problem) === true || (isCertain && why.isCertain));
  }
  return [...found].map(([problem, isCertain]) => ({ problem, isCertain }));
}

/** Warns of each host of a plan that the nodes may not reach. */
export const hostWarnings = (plan: Plan, values: SecretValues = {}): readonly string[] =>
  unreachableHosts(plan, values).map(({ problem }) => `warning: ${problem}`);

/** Returns whether a plan has a URL or a proxy with TLS, or a URL that is known only during the run. */
export const mayUseTls = (plan: Plan, values: SecretValues): boolean =>
  /^https:/i.test(filled(plan.proxy ?? '', values)) || destinationsOf(plan, values).some(({ isPlain }) => !isPlain);

interface Destination {
  /** Null if it is known only during the run. */
  readonly host: string | null;
  readonly isPlain: boolean;
  /** Says where the plan names it, in words that follow "the host". */
  readonly place: string;
  /** False if the plan may never connect to it. */
  readonly isCertain: boolean;
}

/** Lists where the steps and the requests for tokens go. */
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
  return sequences.flatMap((sequence) => {
    const branches = nodesOf(wholeFlowOf(sequence)).filter(({ type }) => type === 'if' || type === 'forEach');
    const optional = new Set(nodesOf(branches).flatMap((node) => ('step' in node ? node.step : [])));
    const ofSteps = sequence.steps.flatMap((step, at) => {
      const path = requestOf(step)?.path;
      if (path === undefined) return [];
      const { host } = originOf(path);
      return ofUrl(path, host === null ? 'of a step' : `${host} of a step`, !optional.has(at));
    });
    const auth = sequence.auth ?? plan.auth;
    return auth?.type === 'oauth2' ? [...ofSteps, ofUrl(auth.tokenUrl, 'in auth.tokenUrl', true)] : ofSteps;
  });
}

const filled = (template: string, values: SecretValues): string =>
  template.replace(/\$\{([^}]*)\}/g, (written, name: string) => values[name] ?? written);

function originOf(url: string): Pick<Destination, 'host' | 'isPlain'> {
  const [, host = ''] = /^https?:\/\/(?:[^/?#]*@)?(\[[^\]]*\]|[^:/?#]*)/i.exec(url) ?? [];
  const parsed = host.includes('${') ? null : URL.parse(`http://${host}`);
  return { host: parsed?.hostname ?? null, isPlain: /^http:/i.test(url) };
}
