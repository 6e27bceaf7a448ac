import { buildLoad } from './build-load.ts';
import type { PlanBodies } from './files/read-bodies.ts';
import type { PlanData } from './files/read-plan-data.ts';
import { dataOf } from './files/read-tables.ts';
import { buildContent, pairs, textOf } from './build-request.ts';
import type { PlanDocument } from './yaml/document.ts';
import type { Path } from './problems.ts';
import type { Assertion, Plan, Scenario, Step } from './plan.ts';
import type { PlanInput } from './schema/schema.ts';
import { buildThreshold } from './schema/thresholds.ts';

type ScenarioInput = PlanInput['scenarios'][number];
type StepInput = ScenarioInput['steps'][number];

/**
 * Builds the plan from the schema's output. Unquoted numbers and booleans that are used as text keep their spelling in
 * the document.
 */
export function buildPlan(input: PlanInput, document: PlanDocument, { bodies, tables, largeFiles }: PlanData): Plan {
  const { config, metadata, standby, thresholds = [] } = input;
  const { durationMs, workers, load } = buildLoad(input);
  return {
    version: '1.0',
    metadata: {
      name: metadata.name ?? null,
      description: metadata.description ?? null,
      author: metadata.author ?? null,
      tags: metadata.tags,
      tenant: metadata.tenant ?? null,
      runId: metadata.run_id ?? null,
    },
    baseUrl: config.baseUrl.trim(),
    timeoutMs: config.timeout,
    durationMs,
    workers,
    skipTlsVerify: config.skipTlsVerify,
    headers: buildGeneralHeaders(config.customHeaders, document),
    resolve: config.resolveTargetAddr ?? null,
    pool: { maxIdlePerHost: config.pool.maxIdlePerHost, idleTimeoutMs: config.pool.idleTimeoutSecs * 1000 },
    ...(config.connections !== 'shared' && { connections: config.connections }),
    ...(config.showBodies && { showBodies: true }),
    ...(config.traceparent && { traceparent: true }),
    load,
    ...(standby !== undefined &&
      standby.rps > 0 && { standby: { ratePerSecond: standby.rps, workers: standby.workers } }),
    scenarios: input.scenarios.map((scenario, index) => ({
      ...buildScenario(scenario, ['scenarios', index], document, bodies),
      ...dataOf(tables, index, scenario.dataFile?.strategy),
    })),
    ...(tables.tables.length > 0 && { tables: tables.tables }),
    ...(bodies.files.length > 0 && { files: bodies.files }),
    ...(largeFiles.length > 0 && { largeFiles }),
    ...(thresholds.length > 0 && { thresholds: thresholds.map(buildThreshold) }),
  };
}

function buildGeneralHeaders(input: PlanInput['config']['customHeaders'], document: PlanDocument): Plan['headers'] {
  const isParsed = (headers: typeof input): headers is Plan['headers'] => Array.isArray(headers);
  return isParsed(input) ? input : pairs(input, ['config', 'customHeaders'], document);
}

function buildScenario(input: ScenarioInput, path: Path, document: PlanDocument, bodies: PlanBodies): Scenario {
  const steps = input.steps.map((step, index) => buildStep(step, index, [...path, 'steps', index], document, bodies));
  return { name: input.name, weight: input.weight, steps };
}

function buildStep(input: StepInput, index: number, path: Path, document: PlanDocument, bodies: PlanBodies): Step {
  const { request, thinkTime } = input;
  const withoutHeaders = Object.entries(request.headers ?? {}).flatMap(([name, value]) =>
    value === null ? [name.toLowerCase()] : [],
  );
  return {
    name: input.name ?? `Step ${index + 1}`,
    method: request.method,
    path: request.path,
    queryParams: pairs(request.queryParams, [...path, 'request', 'queryParams'], document),
    headers: pairs(request.headers, [...path, 'request', 'headers'], document),
    ...(withoutHeaders.length > 0 && { withoutHeaders }),
    body: request.body ?? null,
    bodyBytes: request.bodySize ?? null,
    ...buildContent(request, [...path, 'request'], document, bodies),
    extract: input.extract.map((each) => (each.type === 'css' ? { ...each, attribute: each.attribute ?? null } : each)),
    assertions: input.assertions.map((assertion, at) =>
      buildAssertion(assertion, [...path, 'assertions', at], document),
    ),
    thinkTime:
      thinkTime === undefined
        ? null
        : typeof thinkTime === 'number'
          ? { minMs: thinkTime, maxMs: thinkTime }
          : { minMs: thinkTime.min, maxMs: thinkTime.max },
    ...(input.followRedirects ? {} : { followRedirects: false }),
    ...(input.cache === undefined ? {} : { cacheMs: input.cache.ttl }),
  };
}

function buildAssertion(input: StepInput['assertions'][number], path: Path, document: PlanDocument): Assertion {
  if (input.type === 'responseTime') return { type: 'responseTime', maxMs: input.max };
  if (input.type !== 'jsonPath' && input.type !== 'headerExists') return input;
  const { expected } = input;
  const isAny = expected === undefined || expected === '*';
  const text = isAny ? null : textOf(expected, [...path, 'expected'], document);
  if (input.type === 'jsonPath') return { type: 'jsonPath', path: input.path, expected: text };
  return { type: 'headerExists', header: input.header, ...(text === null ? {} : { expected: text }) };
}
