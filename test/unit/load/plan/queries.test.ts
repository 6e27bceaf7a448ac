import { describe, expect, it } from 'vitest';
import { describePlan, withQueryWarnings } from '../../../../node/src/load/parsing.ts';
import { planShape } from '../../../../node/src/load/plan/shape/plan-shape.ts';
import { fromStoredPlan, toStoredPlan } from '../../../../node/src/load/plan/shape/stored-plan.ts';
import { parseAndWarn } from '../../../../node/src/load/validate/check-plan.ts';
import { minimal, planOf, refusalsOf } from './a-plan.ts';

const textOf = (query: string, condition = 'max < 1', more = ''): string => `${minimal}
monitoring: { prometheus: 'http://prometheus:9090' }
metrics: { it: { query: ${JSON.stringify(query)} } }
thresholds: [{ metric: it, expect: ${condition} }]
${more}`;
const queryIn = (text: string): string => planOf(text).monitoring!.queries[0]!.query;

describe('a pasted query', () => {
  it.for([
    ['a{job="$job"} or vector(0)', '$job', '${job}'],
    ['a{job=~"^shop-$env$"}', '$env', '${env}'],
    ['a{job=~"${job:regex}"}', '${job:regex}', '${job}'],
    ['a{job="[[job]]"}', '[[job]]', '${job}'],
    ['a{job=~"[[job:pipe]]"}', '[[job:pipe]]', '${job}'],
    ['a{job="#1",pod="$pod"}', '$pod', '${pod}'],
    ['sum by ($group) (a)', '$group', '${group}'],
    ['rate(a[$__rate_interval])', '$__rate_interval', '1m'],
    ['rate(a[${__interval}])', '${__interval}', '1m'],
    ['increase(a[$__range])', '$__range', '1m'],
    ['a / $__range_s', '$__range_s', 'a number'],
    ['a{instance="{{ $labels.instance }}"}', '{{ $labels.instance }}', '${instance}'],
    ['a{job="{{ .Values.job | quote }}"}', '{{ .Values.job | quote }}', '${job}'],
    ['a{job="%(job)s"}', '%(job)s', '${job}'],
    ['label_replace(a{job="$job"}, "b", "$job", "c", "(?P<job>.*)")', '$job', '${job}'],
    ['label_replace(a, "b", "$job", "c", "(.*)")', '$job', '${job}'],
    ['a{class="Outer$Inner"}', '$Inner', '\\x24Inner'],
  ] as const)('is refused with what to write: %s', ([query, found, advice]) => {
    const [refusal, ...others] = refusalsOf(textOf(query));
    expect([refusal, refusal, others]).toEqual([expect.stringContaining(found), expect.stringContaining(advice), []]);
  });

  it('is refused although the plan has that variable, and also as the value of a variable', () => {
    expect(refusalsOf(textOf('a{job="$job"}', undefined, 'variables: { job: shop }')).join()).toContain('write ${job}');
    expect(refusalsOf(textOf('${q}', undefined, `variables: { q: 'a{job="$job"}' }`)).join()).toContain('write ${job}');
  });

  it('runs once it follows the advice', () => {
    const text = textOf('rate(a{job="${job}",class="Outer\\x24Inner"}[1m])', undefined, 'variables: { job: shop }');
    expect([refusalsOf(text), queryIn(text)]).toEqual([[], 'rate(a{job="shop",class="Outer\\x24Inner"}[1m])']);
  });

  it.for([
    'a{path=~"^/a$|(/b$)|^$",name=~"[[:alpha:]]+$"}',
    'a{class=~"Outer\\\\$Inner"}',
    'label_replace(a, "host", "$1:${1}x${12}", "instance", "(.*):.*")',
    'label_replace(a, "host", "$name-${port}", "instance", "(?P<name>.*):(?<port>.*)")',
    "a # it's from the panel for $job\n+ b",
  ])('stays as it is: %s', (query) => {
    expect([refusalsOf(textOf(query)), queryIn(textOf(query))]).toEqual([[], query]);
  });

  it('may still escape a group', () => {
    expect(queryIn(textOf('label_replace(a, "b", "$${1}", "c", "(.*)")'))).toContain('"${1}"');
  });

  it.for([
    ['sum(a) default 0', ['at "default 0"']],
    ['sum(rate(a[1m])', ['at its end']],
    ['histogram_quantile(0.95, sum by (le) (rate(a_bucket{job=~"a|b"}[1m] offset 1m))) # p95', []],
  ] as const)('gets advice only if the grammar cannot read it: %s', async ([query, parts]) => {
    const { warnings = [] } = await withQueryWarnings(planOf(textOf(query)));
    expect(refusalsOf(textOf(query))).toEqual([]);
    expect(warnings).toMatchObject(
      parts.map((part) => ({ code: 'query_not_understood', text: expect.stringContaining(part) as string })),
    );
  });
});

describe('a limit with a unit', () => {
  it.for([
    ['300ms', 0.3, '300ms (0.3)'],
    ['1.5s', 1.5, '1.5s (1.5)'],
    ['2m', 120, '2m (120)'],
    ['57 %', 0.57, '57% (0.57)'],
    ['-5%', -0.05, '-5% (-0.05)'],
    ['2kB', 2_000, '2kB (2,000)'],
    ['500MB', 500_000_000, '500MB (500,000,000)'],
    ['1.1GB', 1_100_000_000, '1.1GB (1,100,000,000)'],
    ['2KiB', 2_048, '2KiB (2,048)'],
    ['1MiB', 1_048_576, '1MiB (1,048,576)'],
    ['1GiB', 1_073_741_824, '1GiB (1,073,741,824)'],
  ] as const)('reads %s', ([written, limit, shown]) => {
    const plan = fromStoredPlan(planShape.parse(toStoredPlan(planOf(textOf('a', `max < ${written}`)))));
    expect(plan.thresholds).toMatchObject([{ limit }]);
    expect(describePlan(plan)).toContainEqual(['limit', `it max < ${shown}`]);
  });

  it('keeps a percentage of a baseline relative, and adds any other unit', () => {
    const [relative, absolute] = ['+ 10%', '- 50ms'].map((margin) => planOf(textOf('a', `max < baseline ${margin}`)));
    expect(relative!.baselineThresholds).toMatchObject([{ baseline: { factor: 1.1, offset: 0 } }]);
    expect(absolute!.baselineThresholds).toMatchObject([{ baseline: { factor: 1, offset: -0.05 } }]);
    expect(describePlan(absolute!)).toContainEqual(['limit', 'it max < baseline - 50ms (0.05)']);
  });

  it.for([
    ['a', 'max < 500Mi', 'MiB'],
    ['a', 'max < 5constructor', 'MiB'],
    ['rate(cpu_seconds_total[1m])', 'max < 50m', 'write 0.05 for thousandths'],
    ['a', 'max < 500m', 'or 30000s'],
    ['sum(rss_bytes) / 1e6', 'max < 500MB', 'write 500 if'],
    ['rss_bytes / 1024 / 1024', 'max < baseline + 50MiB', 'write 50 if'],
    ['100 * free / size', 'min > 20%', 'or else 0.2'],
    ['lag_seconds * 1000', 'min > 300ms', 'write 300 if'],
    ['max by (pod) (heap_megabytes{path="/"})', 'max < 500MB', 'heap_megabytes seems to have another unit'],
    ['cpu_percent', 'min > 20%', 'write 20 if'],
    ['histogram_quantile(0.95, rate(wait_milliseconds_bucket[1m]))', 'min > 300ms', 'write 300 if'],
    ['lag_seconds', 'max < 500MB', 'lag_seconds seems'],
    ['rss_bytes', 'min > 300ms', 'rss_bytes seems'],
  ] as const)('refuses %s with %s', ([query, condition, advice]) => {
    expect(refusalsOf(textOf(query, condition))).toEqual([expect.stringContaining(advice)]);
  });

  it.for([
    ['rss_kilobytes * 1024', 'max < 500MB'],
    ['used_percent / 100', 'max < 80%'],
    ['lag_ms / 1000', 'max < 5m'],
    ['used_bytes / size_bytes', 'max < 80%'],
    ['rate(busy_seconds[1m])', 'max < 80%'],
    ['max by (limit_mb) (rss_bytes{kind="heap_mb"})', 'max < 500MB'],
    ['histogram_quantile(0.95, rate(wait_seconds_bucket[1m]))', 'max < 300ms'],
    ['sum(rss_bytes) / 1e6', 'max < 500'],
    ['100 * free / size', 'min > baseline - 10%'],
  ] as const)('accepts %s with %s', ([query, condition]) => expect(refusalsOf(textOf(query, condition))).toEqual([]));

  it('points at the threshold that it refuses', () => {
    const others = '{ metric: responseTime, expect: p95 < 500ms }, { metric: it, expect: max < baseline }';
    const text = textOf('cpu', 'max < 500m').replace('thresholds: [', `thresholds: [${others}, `);
    expect(parseAndWarn(text)).toMatchObject({ problems: [{ field: 'thresholds[2].expect' }] });
  });

  it('is refused for a gauge that steps record, whose unit could be any', () => {
    const text = textOf('a', 'max < 300ms')
      .replace('metrics: { it:', 'metrics: { it: { type: gauge }, other:')
      .replace('- request:', '- record: { it: 1 }\n        request:');
    expect(refusalsOf(text)).toEqual([expect.stringContaining('"300ms" is not a number')]);
  });
});
