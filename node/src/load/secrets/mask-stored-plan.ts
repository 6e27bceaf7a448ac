import type { Mask } from '../plan/plan.ts';
import type { StoredPlan } from '../plan/stored.ts';
import { maskQuery } from './mask-query.ts';
import { PlanValueMask } from './plan-value-mask.ts';

/** `kept` is for tutti's own words, such as the type of a step, which stay even if a password is spelled alike. */
type Rule = Mask | 'kept';
type Parent = Readonly<Record<string, unknown>>;

/** A key, or `parent.key`, passes its rule on to what it contains. A text under any other key is hidden. */
const keysByRule: Readonly<Partial<Record<Rule, string>>> = {
  kept: `version type kind model strategy per pick stream onFailure onClose connections httpVersion cookies format encoding
    sha256 protos fingerprint statistic operator writtenUnit only each outcome error arrivals warningCodes.code auth.header`,
  prose: `name metadata fileName profile turnedOff load thresholds baselineThresholds baseline resolve warnings warningCodes
    columns from largeFiles modules.path imports functions function as session method withoutHeaders filename contentType
    extract assertions splits googleProject queries onMessage`,
  url: 'baseUrl shownTarget credentialOrigins traceUrl prometheus tokenUrl audience hosts steps.path',
  proxy: 'proxy',
  header: 'headers',
  body: 'body content.text with default',
  expected: 'expected assertions.text assertions.regex',
  expression: 'expression expect condition in until where when record',
  secret: 'password token clientSecret',
};

const rules = new Map(
  Object.entries(keysByRule).flatMap(([rule, keys]) => keys.split(/\s+/).map((key) => [key, rule as Rule] as const)),
);

/** Returns a plan of the same shape, whose texts are masked like those of `maskPlan`. Test data, files and code are hidden. */
export function maskStoredPlan(plan: StoredPlan): StoredPlan {
  const values = new PlanValueMask();
  const masked = mapTexts(plan, (text, rule, key, parent) =>
    values.as(rule, subjectOf(key, parent), key === 'query' ? maskQuery(text) : text),
  );
  return mapTexts(masked, values.credentialHider());
}

function mapTexts(
  plan: StoredPlan,
  change: (text: string, rule: Mask, key: string, parent: Parent) => string,
): StoredPlan {
  const visit = (value: unknown, rule: Rule, key: string, parent: Parent): unknown => {
    if (typeof value === 'string') return rule === 'kept' ? value : change(value, rule, key, parent);
    if (typeof value !== 'object' || value === null) return value;
    if (Array.isArray(value)) return value.map((item) => visit(item, rule, key, parent));
    const own = value as Parent;
    const ruleOf = (inner: string): Rule =>
      // The values of `set` are JSON, and those of `record` expressions.
      inner === 'values' && own.type === 'record'
        ? 'expression'
        : (rules.get(`${key}.${inner}`) ?? rules.get(inner) ?? rule);
    return Object.fromEntries(
      Object.entries(own).map(([inner, item]) => [inner, visit(item, ruleOf(inner), inner, own)]),
    );
  };
  return visit(plan, 'value', '', {}) as StoredPlan;
}

/** Returns the name that describes a value: its key or, for a header, a field, a variable or an assertion, a sibling's text. */
function subjectOf(key: string, { name, path, header }: Parent): string {
  const sibling = key === 'expected' ? (path ?? header) : key === 'value' || key === 'text' ? name : undefined;
  return typeof sibling === 'string' ? sibling : key;
}
