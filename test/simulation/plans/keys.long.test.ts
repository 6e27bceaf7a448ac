import { globSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { generatePlan } from './generate/plan.ts';
import { write } from './write.ts';

/** A new key must be generated and modelled, or else be listed here. A key stands for the keys inside it too. */
const notGenerated: Record<string, string> = {
  'the target speaks only HTTP/1.1 without TLS': `config.httpVersion config.proxy config.resolveTargetAddr config.skipTlsVerify
    step.grpc step.receive step.send step.stream step.websocket`,
  'code runs on a thread with a real clock': 'code step.as step.call step.measured',
  'they send random bytes': 'config.traceparent step.request.bodySize',
  'they do not change the requests of a run':
    'config.allowLost config.pool config.showBodies config.traceUrl metadata metrics.query monitoring standby',
  'the trial "split" adds them, and compares the requests': 'config.defaultSplits config.splitBy',
  'the model lacks them': `auth.audience auth.clientId auth.clientSecret auth.form auth.scope auth.tokenUrl config.workers
    auth.header auth.maxRequestsPerSecond auth.selfSigned
    data.encoding load.cycleDuration load.eveningDeclineRatio load.mid load.midDeclineRatio load.midSustainRatio
    load.morningRampRatio load.peakSustainRatio step.assertions.max step.assertions.xpath step.request.resources.hosts`,
  'the tests of imported logs check them': 'step.assertions.logged step.request.rawPath',
  'they choose what a threshold judges': `thresholds.each thresholds.error thresholds.from thresholds.only thresholds.outcome
    thresholds.region thresholds.status thresholds.step thresholds.to`,
};

interface Schema {
  readonly $ref?: string;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema | boolean;
  readonly items?: Schema;
  readonly anyOf?: readonly Schema[];
  readonly oneOf?: readonly Schema[];
}

const root = JSON.parse(readFileSync('docs/plan.schema.json', 'utf8')) as Schema & { $defs: { step: Schema } };

it('lists the keys that no generated plan has', () => {
  const [offered, used] = [new Set<string>(), new Set<string>()];
  function visit(value: unknown, schema: Schema, path: string): void {
    if (value === undefined || value === null) return;
    if (schema.$ref !== undefined) return visit(value, root.$defs.step, 'step.');
    for (const choice of schema.anyOf ?? schema.oneOf ?? []) visit(value, choice, path);
    const inner = Array.isArray(value) ? schema.items : schema.additionalProperties;
    if (typeof inner === 'object') for (const each of Object.values(value)) visit(each, inner, path);
    for (const [key, part] of Object.entries(schema.properties ?? {})) {
      offered.add(path + key);
      if (Object.hasOwn(value, key)) used.add(path + key);
      // These have the same keys wherever they are.
      const shared = { load: 'load.', auth: 'auth.', dataFile: 'data.' }[key];
      visit((value as Record<string, unknown>)[key], part, shared ?? `${path}${key}.`);
    }
  }
  for (let seed = 1; seed <= 100; seed++)
    visit(parse(write(generatePlan(seed), 'http://127.0.0.1', false).text), root, '');
  const listed = Object.values(notGenerated).flatMap((keys) => keys.split(/\s+/));
  expect([...offered].filter((key) => !used.has(key)).sort()).toEqual(listed.sort());
});

it('the model, the generator and the target import nothing of the product', () => {
  const files = globSync(`${import.meta.dirname}/{model/*,generate/*,plan.ts,write.ts,target.ts,difference.ts}`);
  expect(files.length).toBeGreaterThan(10);
  expect(files.filter((file) => /from '(?:tutti|.*\/(?:src|run|checks)\/)/.test(readFileSync(file, 'utf8')))).toEqual(
    [],
  );
});
