import { unescape } from 'node:querystring';
import { clip } from '../../../lib/text/clip.ts';
import { formOf, type Plan } from '../../plan/plan.ts';
import { placeholdersOf, scanTemplate } from '../../syntax/template.ts';
import type { Mistake } from '../../plan/mistake.ts';
import type { Threshold } from '../../plan/thresholds.ts';
import { isMeasured, mayRecord, isServerTiming } from '../../plan/metrics.ts';
import { RunSecrets } from '../../secrets/run-secrets.ts';
import { isSecret, jsonWebToken } from '../../secrets/secret-fields.ts';
import { hasNewUuid } from './requests.ts';

/** Finds general settings and thresholds that cannot have the effect that they promise. */
export const settingMistakes = (plan: Plan): readonly Mistake[] => [
  ...tokenPerRequest(plan),
  ...unrecordedMetrics(plan),
  ...credentialInTraceUrl(plan),
];

/** Matches a name and its value in a query, a fragment or JSON. */
const urlField = /(?<![\w.-])([\w.-]+)\]?(?:=|":\s*")([^&;#"]*)/g;
/** Services mark their tokens with a prefix, as in `ghp_` and `glsa_`. Other random words may be the ids of a dashboard. */
const prefixedToken = /(?<![\w-])[a-z]{2,10}[_-](?:[\w-]{1,60}[_-])?(?=[a-z\d]*[A-Z])(?=[A-Za-z]*\d)[A-Za-z\d]{20}/;
/** A shorter password, such as `admin`, may be a word of the address by chance. */
const minCredentialLength = 8;

/** A link with `***` in it would not work, so reports show it as it is. */
function credentialInTraceUrl(plan: Plan): readonly Mistake[] {
  if (plan.traceUrl === undefined) return [];
  const url = unescape(plan.traceUrl).replaceAll('${traceId}', '');
  const [, field] = [...url.matchAll(urlField)].find(([, name, value]) => isSecret(name!, value!)) ?? [];
  const { known } = new RunSecrets(plan).mask;
  const hasKnown = url.split(/[/?&;#="]/).some((part) => part.length >= minCredentialLength && known.has(part));
  if (field === undefined && !hasKnown && !prefixedToken.test(url) && url.match(jsonWebToken) === null) return [];
  const message = `holds a credential${field === undefined ? '' : ` in "${clip(field)}"`}, which reports would show; remove it, and let readers sign in to the site of the traces`;
  return [{ keys: ['config', 'traceUrl'], message }];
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
