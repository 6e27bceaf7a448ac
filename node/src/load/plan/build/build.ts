import type { PlanData } from '../files/read-plan-data.ts';
import { dataOf } from '../files/read-tables.ts';
import { defaultGracefulStopMs } from '../limits.ts';
import type { Auth, DataSet, Plan, Scenario } from '../plan.ts';
import type { Path } from '../problems.ts';
import { iterationSources } from '../rules/data-rules.ts';
import type { AuthInput } from '../schema/auth.ts';
import type { PlanInput } from '../schema/schema.ts';
import { buildSplits } from '../schema/splits.ts';
import { isQueried } from '../rules/monitoring-rules.ts';
import { buildThresholds } from '../schema/thresholds.ts';
import { mapSequences } from '../flow.ts';
import { variablesReadBy } from '../template/used-variables.ts';
import type { PlanDocument } from '../yaml/document.ts';
import { buildScenarioSteps, buildSteps } from './build-flow.ts';
import { buildLoads, type Iterations } from './build-load.ts';
import { formFields, pairs, textOf, variableValue } from './values.ts';
import { metricTypeIn } from '../rules/metric-rules.ts';
import { buildMetrics } from '../schema/monitoring.ts';
import type { UsedSets } from '../rules/plan-variables.ts';
import { assumedRowCount } from '../found-rows.ts';
import { allSteps } from '../draft/steps.ts';
import type { PlanTimestamps } from '../files/read-timestamps.ts';

type ScenarioInput = PlanInput['scenarios'][number];

/**
 * Builds the plan from the schema's output. Unquoted numbers and booleans that are used as text keep their spelling in
 * the document.
 */
export function buildPlan(
  input: PlanInput,
  document: PlanDocument,
  data: PlanData & Pick<PlanTimestamps, 'counts'>,
  usedSets: UsedSets,
): Plan {
  const { bodies, tables, largeFiles, protos } = data;
  const { config, metadata, standby, setup, teardown, thresholds = [] } = input;
  const httpVersion = String(config.httpVersion);
  const withNextRow = new Set(allSteps(input).map(({ step }) => step.nextRow));
  const sets = tables.sets.map(({ name, table }): DataSet => {
    const { strategy, per } = input.data![name]!;
    return {
      name,
      table: table!,
      strategy,
      ...(per === 'user' && { per }),
      ...(withNextRow.has(name) && { hasFurtherRows: true }),
    };
  });
  const rowsOf = (scenario: number): Iterations => {
    const { table } = iterationSources(input, tables, scenario, usedSets[scenario]!)[0]!;
    const { from, rowCount } = tables.tables[table]!;
    return from === undefined ? { iterations: rowCount } : { iterations: assumedRowCount, countedTable: table };
  };
  const { durationMs, workers, load, ofScenarios } = buildLoads(input, rowsOf, data.counts);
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
    ...(config.gracefulStop !== defaultGracefulStopMs && { gracefulStopMs: config.gracefulStop }),
    workers,
    skipTlsVerify: config.skipTlsVerify,
    headers: buildGeneralHeaders(config.customHeaders, document),
    ...(config.credentialOrigins !== undefined && { credentialOrigins: config.credentialOrigins }),
    resolve: config.resolveTargetAddr ?? null,
    pool: {
      maxIdlePerHost: config.pool.maxIdlePerHost,
      idleTimeoutMs: config.pool.idleTimeoutSecs * 1000,
      ...(config.pool.maxLifetime !== undefined && { maxLifetimeMs: config.pool.maxLifetime }),
    },
    ...(config.connections !== 'shared' && { connections: config.connections }),
    ...(config.showBodies && { showBodies: true }),
    ...(config.traceparent && { traceparent: true }),
    ...(config.allowLost !== undefined && { allowedLostShare: config.allowLost }),
    ...(config.traceUrl !== undefined && { traceUrl: config.traceUrl }),
    ...buildSplits(config.splitBy),
    ...(!config.defaultSplits && { defaultSplits: false }),
    load,
    ...(standby !== undefined &&
      standby.rps > 0 && { standby: { ratePerSecond: standby.rps, workers: standby.workers } }),
    scenarios: input.scenarios.map((scenario, index) => ({
      ...buildScenario(scenario, ['scenarios', index], document, data),
      ...dataOf(tables, index, scenario.dataFile?.strategy),
      ...((scenario.config?.cookies ?? config.cookies) === 'perIteration' && { cookies: 'perIteration' }),
      ...ofScenarios[index],
      ...(usedSets[index]!.length > 0 && { sets: usedSets[index]! }),
    })),
    ...(tables.tables.length > 0 && { tables: tables.tables }),
    ...(bodies.files.length > 0 && { files: bodies.files }),
    ...(largeFiles.length > 0 && { largeFiles }),
    ...buildThresholds(
      thresholds,
      (name) => metricTypeIn(input, name),
      (name) => isQueried(input, name),
    ),
    ...buildMetrics(input, document),
    ...(config.auth !== undefined && { auth: buildAuth(config.auth, ['config', 'auth'], document) }),
    ...buildVariables(input.variables ?? {}, document),
    ...(setup !== undefined && {
      setup: { name: 'setup', weight: 1, ...buildSteps(input, 'setup', document, data) },
    }),
    ...(teardown !== undefined && {
      teardown: { name: 'teardown', weight: 1, ...buildSteps(input, 'teardown', document, data) },
    }),
    ...(httpVersion !== '1.1' && { httpVersion: httpVersion === 'auto' ? 'auto' : '2' }),
    ...(config.proxy !== undefined && { proxy: config.proxy.trim() }),
    ...(protos.protos.length > 0 && { protos: protos.protos }),
    ...(sets.length > 0 && { sets }),
    ...(data.code && { code: data.code }),
  };
}

/** Marks the scenarios and hooks that read `${scenarioIteration}`. Only they need the number. */
export function withScenarioIteration(plan: Plan): Plan {
  const { setup, scenarios, teardown } = plan;
  // Parsing the templates of a large plan takes much longer than this search.
  if (!JSON.stringify([setup, scenarios, teardown, plan.headers, plan.auth, plan.load]).includes('scenarioIteration'))
    return plan;
  return mapSequences(plan, (each): Scenario =>
    variablesReadBy(plan, each).has('scenarioIteration') ? { ...each, hasScenarioIteration: true } : each,
  );
}

function buildGeneralHeaders(input: PlanInput['config']['customHeaders'], document: PlanDocument): Plan['headers'] {
  const isParsed = (headers: typeof input): headers is Plan['headers'] => Array.isArray(headers);
  return isParsed(input) ? input : pairs(input, ['config', 'customHeaders'], document);
}

function buildScenario(input: ScenarioInput, path: Path, document: PlanDocument, data: PlanData): Scenario {
  const { name, weight, config, auth } = input;
  return {
    name,
    weight,
    ...(!input.measured && { measured: false }),
    ...buildScenarioSteps(input, path, document, data),
    ...(config !== undefined &&
      config.retryCount > 0 && { retry: { count: config.retryCount, delayMs: config.retryDelay } }),
    ...(auth !== undefined && { auth: buildAuth(auth, [...path, 'auth'], document) }),
  };
}

function buildAuth(input: AuthInput, path: Path, document: PlanDocument): Auth {
  if (input.type === 'google') {
    const { type, audience, selfSigned, maxRequestsPerSecond, header } = input;
    return {
      type,
      audience,
      ...(selfSigned && { selfSigned }),
      ...(maxRequestsPerSecond !== undefined && { maxRequestsPerSecond }),
      ...(header !== 'Authorization' && { header }),
    };
  }
  const texts = Object.entries(input).flatMap(([key, value]) =>
    value === undefined || typeof value === 'object' ? [] : [[key, textOf(value, [...path, key], document)] as const],
  );
  const absent = input.type === 'oauth2' && { clientSecret: null, scope: null, user: null, password: null };
  const form = input.type === 'oauth2' ? formFields(input.form ?? {}, [...path, 'form'], document) : [];
  return { ...absent, ...Object.fromEntries(texts), ...(form.length > 0 && { form }) } as Auth;
}

function buildVariables(input: NonNullable<PlanInput['variables']>, document: PlanDocument): Pick<Plan, 'variables'> {
  const variables = Object.entries(input).map(([name, value]) => ({
    name,
    ...variableValue(value, ['variables', name], document),
  }));
  return variables.length === 0 ? {} : { variables };
}
