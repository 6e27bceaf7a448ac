// Draws the files that users give to tutti.
import { linkSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { buildReport } from '../../../node/src/load/aggregate/build-report.ts';
import { History } from '../../../node/src/load/history/history.ts';
import { kindOf } from '../../../node/src/load/measure/answer-times.ts';
import { addMeasurements, createMeasurements } from '../../../node/src/load/measure/merge.ts';
import { emptyTimeline, withSecond } from '../../../node/src/load/measure/timeline/timeline.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import type { Random } from '../../simulation/world/random.ts';
import { line } from '../../unit/import/logs.ts';
import { api, object, post, returning } from '../../unit/import/openapi-documents.ts';
import { input, node } from '../../unit/load/result/sample.ts';
import { hex, kinds, phrase, several, upTo } from './words.ts';

const stepsPerScenario = 10;

/** Returns a plan that reads users.csv. Any target that answers with `{"items": [{"id": 7}]}` passes its checks. */
export function drawPlan(random: Random, steps: number, baseUrl: string): string {
  const drawStep = (at: number): object => {
    const path = `/${random.pick(kinds)}${at === 0 ? '' : `/\${id${upTo(random, at)}}`}`;
    const body = JSON.stringify({ title: phrase(random, 4), owner: '${account.email}' });
    return {
      name: `${phrase(random, 2)} ${at}`,
      request: random.chance(0.3)
        ? { method: 'POST', path, headers: { 'Content-Type': 'application/json' }, body }
        : { path, queryParams: { q: phrase(random, 1), user: '${account.name}' } },
      extract: [{ type: 'jsonPath', name: `id${at}`, jsonPath: '$.items[0].id' }],
      assertions: [
        { type: 'statusCode', expected: 200 },
        { type: 'bodyContains', text: 'items' },
      ],
    };
  };
  return stringify({
    metadata: { name: phrase(random, 2) },
    config: { baseUrl, duration: '5s' },
    load: { model: 'rps', target: 30 },
    thresholds: [{ metric: 'failedRequests', expect: 'share < 5%' }],
    data: { account: { path: 'users.csv' } },
    scenarios: several(steps / stepsPerScenario, (at) => ({
      name: `${random.pick(kinds)} ${at}`,
      steps: several(stepsPerScenario, drawStep),
    })),
  });
}

export const drawRows = (random: Random, rows: number): string =>
  `name,email\n${several(rows, () => `${phrase(random, 2)},${hex(random, 10)}@shop.example\n`).join('')}`;

/** Returns an access log of an hour. */
export function drawLog(random: Random, lines: number): string {
  const path = (): string => `/${random.pick(kinds)}/${upTo(random, 90_000)}?q=${phrase(random, 1)}`;
  const status = (): number => (random.chance(0.02) ? 404 : 200);
  return several(lines, (at) => line(Math.floor((at * 3_600) / lines), path(), status())).join('');
}

/** Returns an OpenAPI description in YAML, with five operations for each resource, whose schemas refer to each other. */
export function drawOpenApi(random: Random, operations: number): string {
  const names = several(operations / 5, (at) => `${random.pick(kinds)}${at}`);
  const refTo = (name: string): object => ({ $ref: `#/components/schemas/${name}` });
  const field = (): object => ({ type: random.pick(['string', 'integer', 'boolean']), description: phrase(random, 9) });
  const schemas = names.map((name): [string, object] => {
    const fields = Object.fromEntries(several(12, (at) => [`${phrase(random, 1)}${at}`, field()]));
    const schema = object({ id: { type: 'integer' }, ...fields }) as { readonly properties: object };
    return [name, { ...schema, properties: { ...schema.properties, parent: refTo(random.pick(names)) } }];
  });
  const paths = names.flatMap((name): [string, object][] => {
    const read = { summary: phrase(random, 4), responses: returning(refTo(name)) };
    const write = { ...read, ...post(refTo(name)).post };
    const parameters = [{ name: 'id', in: 'path', required: true, schema: { type: 'integer' } }];
    return [
      [`/${name}`, { get: { responses: returning({ type: 'array', items: refTo(name) }) }, post: write }],
      [`/${name}/{id}`, { parameters, get: read, put: write, delete: read }],
    ];
  });
  return stringify(api(Object.fromEntries(paths), Object.fromEntries(schemas)), { aliasDuplicateObjects: false });
}

export function drawPostman(random: Random, requests: number): string {
  const script = { exec: ['pm.response.to.have.status(200);', 'pm.environment.set("id", pm.response.json().id);'] };
  const drawItem = (): object => ({
    name: phrase(random, 3),
    event: [{ listen: 'test', script }],
    request: {
      method: 'POST',
      url: `{{baseUrl}}/${random.pick(kinds)}`,
      header: [{ key: 'Content-Type', value: 'application/json' }],
      body: { mode: 'raw', raw: JSON.stringify({ title: phrase(random, 20), code: hex(random, 8) }) },
    },
  });
  return JSON.stringify({
    info: { name: phrase(random, 2) },
    variable: [{ key: 'baseUrl', value: 'https://shop.example' }],
    item: several(requests / 10, (at) => ({ name: `folder ${at}`, item: several(10, drawItem) })),
  });
}

export function drawCurl(random: Random, commands: number): string {
  const headers = `-H 'authorization: Bearer ${hex(random, 48)}' -H 'content-type: application/json'`;
  const command = (): string =>
    `curl 'https://shop.example/${random.pick(kinds)}' ${headers} --data-raw '{"title": "${phrase(random, 20)}"}'\n`;
  return several(commands, command).join('');
}

/** Returns the result of two minutes, in which each step has had five requests a second. */
export function drawResult(random: Random, steps: number): RunReport {
  const [seconds, rate] = [120, 5];
  const plan = {
    scenarios: several(steps / stepsPerScenario, (scenario) => ({
      name: `scenario ${scenario}`,
      steps: several(stepsPerScenario, (step) => ({ name: `step ${step}` })),
    })),
  };
  const started = rate * plan.scenarios.length;
  const whole = createMeasurements(plan);
  let timeline = emptyTimeline;
  for (let second = 0; second < seconds; second++) {
    const measurements = createMeasurements(plan);
    for (const scenario of measurements.scenarios) {
      scenario.succeeded = rate;
      for (const step of scenario.steps) {
        step.requests = rate;
        step.statuses.set(200, rate);
        for (const us of several(rate, () => 5_000 + random.exponential(40_000))) {
          step.answers.record(step, kindOf(200, false), us + 300, us);
          step.latenessUs.record(300);
        }
      }
    }
    addMeasurements(whole, measurements);
    const iterations = { started, dropped: 0, inFlight: rate };
    timeline = withSecond(timeline, { second, region: 'eu', measurements, iterations });
  }
  const { run } = input();
  const [durationMs, planned] = [seconds * 1_000, seconds * started];
  const perSecond = several(seconds, () => started);
  return buildReport(
    input({
      run: { ...run, id: `run-${hex(random, 8)}`, durationMs, plannedDurationMs: durationMs },
      plan,
      planned,
      regions: [{ region: 'eu', measurements: whole }],
      nodes: [node('a', { fired: planned, answered: planned }, { intervals: seconds, lastInterval: seconds - 1 })],
      timeline,
      reportedSeconds: seconds,
      firedPerSecond: perSecond,
      endedPerSecond: perSecond,
    }),
  );
}

/** Fills a history with so many runs, and returns the id of one. They share a result's file, to spare the disk. */
export async function fillHistory(random: Random, folder: string, report: RunReport, runs: number): Promise<string> {
  const original = `${folder}-original`;
  await new History(original, { historyMaxRuns: 1, historyMaxMib: 100 }).keep(report.run.id, 0, () => report);
  const [result, summary] = readdirSync(original).sort();
  const saved = JSON.parse(readFileSync(join(original, summary!), 'utf8')) as { readonly run: object };
  mkdirSync(folder, { recursive: true });
  const ids = several(runs, () => `run-${hex(random, 8)}`);
  for (const [hours, id] of ids.entries()) {
    const at = new Date(Date.UTC(2026, 0, 1, hours)).toISOString();
    const key = `${at.replaceAll(':', '')}-${id}`;
    linkSync(join(original, result!), join(folder, `${key}.json.gz`));
    writeFileSync(join(folder, `${key}.summary`), JSON.stringify({ ...saved, run: { ...saved.run, key, id, at } }));
  }
  return random.pick(ids);
}
