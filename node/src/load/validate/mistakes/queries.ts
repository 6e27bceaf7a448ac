import { clip } from '../../../lib/text/clip.ts';
import type { Mistake } from '../../plan/mistake.ts';
import type { MetricQuery } from '../../plan/monitoring.ts';
import type { Plan } from '../../plan/plan.ts';
import { amountIn, type BaselineThreshold, type LimitUnit, type Threshold } from '../../plan/thresholds.ts';

/** Finds the queries that would ask something else than they say, and the limits whose unit does not fit their query. */
export const queryMistakes = (plan: Plan): readonly Mistake[] =>
  (plan.monitoring?.queries ?? []).flatMap((each) => [...placeholderMistakes(each), ...unitMistakes(each, plan)]);

const string = /"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|`[^`]*`/.source;
const stringOrComment = new RegExp(`(${string})|#.*`, 'g');
/** A string, with the regular expression after it if it is the replacement of `label_replace`. */
const stringWithRegex = new RegExp(`(?:${string})(?=\\s*,\\s*(?:${string})\\s*,\\s*(${string})\\s*\\)|)`, 'g');

/** Those of Grafana, of alerting rules and Helm, and of Jsonnet. A regular expression escapes a dollar sign of its own. */
const placeholder =
  /(?<!\\)\$(?:[A-Za-z_]\w*|\{[A-Za-z_][^{}]{0,80}\})|\[\[[A-Za-z_][\w:]*\]\]|\{\{[^{}]{1,80}\}\}|%\(\w+\)s/g;

/** Returns the first name in a placeholder, or the last part of a name such as `.Values.job`. */
const nameIn = (found: string): string => /[A-Za-z_]\w*\b(?!\.)/.exec(found)?.[0] ?? 'name';

/** A placeholder in a label's value matches no series, and the query then gives nothing, or the 0 of `or vector(0)`. */
function placeholderMistakes({ name, query }: MetricQuery): readonly Mistake[] {
  const withoutGroups = query
    .replace(stringOrComment, '$1')
    .replace(stringWithRegex, (text, regex: string | undefined) =>
      text.replace(placeholder, (found) => (regex?.includes(`<${nameIn(found)}>`) ? '' : found)),
    );
  return [...new Set(withoutGroups.match(placeholder))].map((fragment) => ({
    keys: ['metrics', name, 'query'],
    fragment,
    message: `the query would be sent with the text ${clip(fragment)}, which only another tool fills in; ${remedyFor(fragment)}`,
  }));
}

function remedyFor(found: string): string {
  const name = clip(nameIn(found));
  if (/^__\w*(?:interval|range)$/.test(name)) return 'write a window of three or four scrapes, such as 1m';
  if (/^__\w*_m?s$/.test(name)) return 'write a number';
  const asText = `\\x${found.charCodeAt(0).toString(16)}${clip(found.slice(1))}`;
  return `write its value, or write \${${name}} and give ${name} a value under "variables" (if a label has that text, write ${asText})`;
}

const dividedBytes = /\/[\s(]*(?:(?:1e\+?[369]|1(?:000)+|1024|1048576|1073741824)\b|(?:2|10)\s*\^)/i;

/** What a query does that has left seconds, shares of 1 or bytes, so that the unit would be applied twice. */
const conversionTo = (unit: LimitUnit): RegExp =>
  unit === '%'
    ? /\*\s*100\b|\b100(?:\.0)?\s*\*/
    : unit.endsWith('B')
      ? dividedBytes
      : /\*\s*(?:1000|1e3)\b|\b(?:1000|1e3)\s*\*/;

/** The units that exporters put at the end of a metric's name, each with the units of a limit that fit it. */
const unitsByName: readonly (readonly [name: RegExp, units: RegExp | null])[] = [
  [/_seconds$/, /^(?:ms|s|m)$/],
  [/_bytes$/, /B$/],
  [/_(?:(?:kilo|mega|giga)bytes|[kmg]i?b|(?:milli|micro|nano)seconds|ms|millis|percent(?:age)?|pct)$/i, null],
];

/** Returns a metric whose name has another unit. Arithmetic, `rate()` and `count()` change the unit, so they excuse it. */
function metricInOtherUnit(query: string, unit: LimitUnit): string | undefined {
  const bare = query.replace(stringOrComment, '').replace(/\{[^}]*\}|\b(?:by|without)\s*\([^)]*\)/g, '');
  const changesUnit = /[*/^]|\b(?:and|unless|bool)\b|(?:count|deriv|changes|resets|absent|present|timestamp)\w*\s*\(/;
  if (changesUnit.test(bare) || (bare.includes('rate') && !bare.includes('histogram_quantile'))) return undefined;
  return bare
    .match(/[\w:]+/g)
    ?.find((name) =>
      unitsByName.some(([suffix, units]) => suffix.test(name.replace(/_bucket$/, '')) && !units?.test(unit)),
    );
}

function unitMistakes({ name, query }: MetricQuery, plan: Plan): readonly Mistake[] {
  const written: (Threshold | BaselineThreshold)[] = [...(plan.thresholds ?? [])];
  for (const each of plan.baselineThresholds ?? []) written.splice(each.position, 0, each);
  return written.flatMap((threshold, at) => {
    const { metric, writtenUnit: unit, baseline } = threshold;
    if (metric !== name || unit === undefined) return [];
    const plain = 'limit' in threshold ? threshold.limit : Math.abs(baseline!.offset);
    const amount = amountIn(unit, plain);
    const other = metricInOtherUnit(query, unit);
    const doubt = conversionTo(unit).test(query)
      ? `the query of "${name}" seems to convert its values already`
      : other && `${clip(other)} seems to have another unit`;
    // Kubernetes writes 500m for half a core, and no processor would ever break a limit of 500 minutes.
    const message =
      unit === 'm' && (amount >= 100 || /cpu|core/i.test(name + query))
        ? `${amount}m means ${amount} minutes; write ${amount / 1_000} for thousandths, as of a core, or ${plain}s`
        : doubt &&
          `${amount}${unit} means ${plain}, but ${doubt}; write ${amount} if it gives ${unit}, or else ${plain}`;
    return message ? { keys: ['thresholds', at, 'expect'], message } : [];
  });
}
