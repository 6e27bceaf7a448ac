import { clip } from '../../../lib/text/clip.ts';
import { generalHeaders } from '../../generator/protocols/request/request-headers.ts';
import { sequencesOf } from '../../plan/flow.ts';
import { requestOf } from '../../plan/steps.ts';
import { formOf, type Plan, type Scenario } from '../../plan/plan.ts';
import { placeholdersOf, scanTemplate } from '../../syntax/template.ts';
import type { Mistake } from '../../plan/mistake.ts';
import type { Threshold } from '../../plan/thresholds.ts';
import { isMeasured, mayRecord, isServerTiming } from '../../plan/metrics.ts';
import { hasNewUuid } from './requests.ts';

/** Finds general settings and thresholds that cannot have the effect that they promise. */
export const settingMistakes = (plan: Plan): readonly Mistake[] => [
  ...unsentHeaders(plan),
  ...tokenPerRequest(plan),
  ...unusedAddress(plan),
  ...unrecordedMetrics(plan),
];

/** Lists the origins of all requests. Returns null if a variable or a secret may decide one of them. */
function originsOf({ baseUrl }: Plan, sequences: readonly Scenario[]): readonly URL[] | null {
  const paths = sequences.flatMap(({ steps }) => steps.flatMap((step) => requestOf(step)?.path ?? []));
  const origins = paths.map((path) => originOf(/^(?:(?:http|ws)s?:\/\/|\$\{)/i.test(path) ? path : baseUrl));
  return origins.every((origin) => origin !== null) ? origins : null;
}

function originOf(url: string): URL | null {
  const [start = ''] = /^\w+:\/\/[^/?]*/.exec(url) ?? [];
  return start.includes('${') ? null : URL.parse(start.replace(/^ws/i, 'http'));
}

function unsentHeaders(plan: Plan): readonly Mistake[] {
  const unsent = new Set(plan.headers.filter(({ value }) => value.includes('${')).map(({ name }) => name));
  // The last steps have the most variables, so the search usually ends at once.
  for (const step of sequencesOf(plan).flatMap(({ steps }) => steps.toReversed())) {
    if (unsent.size === 0) break;
    if (requestOf(step) !== null) for (const { name } of generalHeaders(plan, step)) unsent.delete(name);
  }
  return [...unsent].map((name) => ({
    keys: ['config', 'customHeaders', name],
    message: `no step sends ${clip(name)} of customHeaders, because each replaces it or runs before its variables are set; remove it, or, to use a value of the previous iteration, give the variable a value in "onStart"`,
  }));
}

function tokenPerRequest(plan: Plan): readonly Mistake[] {
  return [undefined, ...plan.scenarios].flatMap((sequence) =>
    formOf((sequence ?? plan).auth)
      .filter(({ value }) => hasNewUuid(value) || placeholdersOf(scanTemplate(value).parts).includes('timestamp'))
      .map(({ name }) => ({
        sequence,
        keys: [...(sequence ? [] : ['config']), 'auth', 'form', name],
        message: `${clip(name)} in the "form" of "auth" changes at each use, so every request would fetch a new token; compute the value with "set", in "onStart" for each user or in "steps" for each iteration`,
      })),
  );
}

function unusedAddress(plan: Plan): readonly Mistake[] {
  const { resolve } = plan;
  const origins = resolve && originsOf(plan, sequencesOf(plan));
  if (origins === null) return [];
  const tokenHosts = [plan, ...plan.scenarios].flatMap(
    ({ auth }) => (auth?.type === 'oauth2' && originOf(auth.tokenUrl)) || [],
  );
  if ([...origins, ...tokenHosts].some(({ hostname }) => hostname === resolve!.host.toLowerCase())) return [];
  const message =
    'no step goes to the host of resolveTargetAddr, so no request would reach that address; name the host of baseUrl there, or remove the key';
  return [{ keys: ['config', 'resolveTargetAddr'], message }];
}

function unrecordedMetrics(plan: Plan): readonly Mistake[] {
  const { thresholds = [], scenarios } = plan;
  const isRecorded = ({ metric, scenario, step, only }: Threshold): boolean =>
    scenarios.some(
      (each) =>
        (scenario ?? each.name) === each.name &&
        (only === undefined || isMeasured(each)) &&
        mayRecord(plan, metric, each, step),
    );
  return thresholds
    .filter((each) => each.type !== undefined && !isServerTiming(each.metric) && !isRecorded(each))
    .map(({ metric, scenario, step, only }) => {
      const [who, remedy] =
        (step ?? scenario) === undefined
          ? [
              `no ${only ? 'measured ' : ''}scenario records it`,
              only ? 'remove "only"' : 'add "record" to a step of a scenario',
            ]
          : [`"${step ?? scenario!}" does not record it`, 'name a step that does'];
      return {
        keys: ['thresholds'],
        fragment: metric,
        message: `the threshold on ${metric} would fail, because ${who}; ${remedy}`,
      };
    });
}
