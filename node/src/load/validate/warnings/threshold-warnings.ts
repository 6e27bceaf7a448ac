import type { Plan } from '../../plan/plan.ts';
import { schedulesOf } from '../../plan/schedules.ts';
import { type Threshold } from '../../plan/thresholds.ts';
import { originsOf } from './config-warnings.ts';
import { isMeasured, isServerTiming, mayRecord, metricsRecordedIn } from '../../plan/metrics.ts';
import { type Warning, warning } from '../../plan/warning.ts';

/** Warns of thresholds that pass although the target does what they are meant to catch. */
export const thresholdWarnings = (plan: Plan): readonly Warning[] => [
  ...unmeasuredHandshakes(plan),

  ...unrecordedMetrics(plan),
];

function unrecordedMetrics(plan: Plan): readonly Warning[] {
  const { metrics = [], thresholds = [], scenarios, setup, teardown } = plan;
  const isRecorded = ({
    metric,
    scenario,
    step,
    only,
  }: Pick<Threshold, 'metric' | 'scenario' | 'step' | 'only'>): boolean =>
    scenarios.some(
      (each) =>
        (scenario ?? each.name) === each.name &&
        (only === undefined || isMeasured(each)) &&
        mayRecord(plan, metric, each, step),
    );
  const ofHooks = [setup ?? [], teardown ?? []].flat().flatMap((hook) => metricsRecordedIn(hook));
  return [
    ...metrics
      .filter(({ name }) => !isRecorded({ metric: name }))
      .map(({ name }) => {
        const why = ofHooks.includes(name) ? ', and the setup and the teardown are not part of the results' : '';
        return warning(
          'metric_never_recorded',
          `metric:${name}`,
          `no scenario records the metric ${name}${why}; add "record" to a step, or remove the metric`,
        );
      }),
    ...thresholds
      .filter(({ type, metric }) => type !== undefined && !isServerTiming(metric) && isRecorded({ metric }))
      .filter((each) => !isRecorded(each))
      .map(({ metric, scenario, step }) =>
        (step ?? scenario) === undefined
          ? warning(
              'threshold_misses_metric',
              `metric:${metric}`,
              `the threshold on ${metric} will fail, because no measured scenario records it; remove "only"`,
            )
          : warning(
              'threshold_misses_metric',
              `metric:${metric}#${step ?? scenario!}`,
              `the threshold on ${metric} will fail, because "${step ?? scenario!}" does not record it; name a step that does`,
            ),
      ),
  ];
}

function unmeasuredHandshakes(plan: Plan): readonly Warning[] {
  const { thresholds = [], connections, pool, scenarios } = plan;
  const opensConnections =
    (connections ?? pool.maxLifetimeMs) !== undefined ||
    pool.maxIdlePerHost === 0 ||
    pool.idleTimeoutMs === 0 ||
    schedulesOf(plan).some(({ load, startMs }) => load.curve !== undefined || startMs > 0) ||
    scenarios.some(({ steps }) => steps.some((step) => step.kind === 'websocket' || 'stream' in step));
  const metrics = new Set(thresholds.map(({ metric }) => metric));
  return (['lookup', 'connect', 'tls'] as const).flatMap((metric) => {
    if (!metrics.has(metric)) return [];
    if (metric === 'tls' && originsOf(plan, scenarios)?.every(({ protocol }) => protocol === 'http:'))
      return warning(
        'threshold_without_tls',
        'metric:tls',
        'the threshold on tls has nothing to judge, because no step uses https://; change the address, or remove the threshold',
      );
    if (opensConnections) return [];
    return warning(
      'threshold_without_connections',
      `metric:${metric}`,
      `the threshold on ${metric} may pass with nothing to judge, because shared connections can open before the start; set config.connections to perUser or perRequest`,
    );
  });
}
