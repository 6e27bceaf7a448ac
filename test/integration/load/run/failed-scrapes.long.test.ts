// An overloaded target often fails to serve its metrics, and the values that remain are its good ones.
import { expect, it, onTestFinished } from 'vitest';
import { coverageOf } from '../../../../node/src/load/measure/metrics/readings.ts';
import { Monitor } from '../../../../node/src/load/run/monitoring/monitor.ts';
import { Sandbox } from '../../../apps/support/application.ts';
import { servePrometheus } from '../../../apps/support/prometheus.ts';
import { askPrometheus } from '../../../e2e/support/prometheus.ts';
import { availableOrSkip } from '../../../support/available.ts';
import { findDebianProgram } from '../../../support/find-program.ts';
import { freePorts } from '../../../support/ports.ts';
import { planOf } from '../../../unit/load/plan/a-plan.ts';
import { openServer } from '../generator/run-iterations.ts';

/** What each target does at its scrapes during the run: `x` fails. All other scrapes succeed. */
const targets = {
  sound: '..........',
  rarely: '.x........',
  early: 'xxxxx.....',
  mostly: '.xxxx.xxxx',
  always: 'xxxxxxxxxx',
};
type Target = keyof typeof targets;

it('a metric is missing if a target behind it fails three scrapes in a row', async (context) => {
  const program = await availableOrSkip(context, () => findDebianProgram('prometheus', 'prometheus'));
  const sandbox = new Sandbox((await freePorts(1))[0]!);
  onTestFinished(() => sandbox.remove());
  const scrapes = new Map<string, number>();
  const exporter = await openServer(({ url }, response) => {
    const name = url!.slice(1) as Target;
    const at = scrapes.get(name);
    if (at !== undefined) scrapes.set(name, at + 1);
    response.writeHead(targets[name][at ?? -1] === 'x' ? 500 : 200, { 'content-type': 'text/plain' }).end('queue 1\n');
  });
  onTestFinished(exporter.close);
  const jobs = Object.keys(targets).map((name) => ({
    job_name: name,
    metrics_path: `/${name}`,
    static_configs: [{ targets: [new URL(exporter.url).host] }],
  }));
  servePrometheus(program, sandbox, JSON.stringify({ global: { scrape_interval: '1s' }, scrape_configs: jobs }));
  const address = `127.0.0.1:${sandbox.port}`;
  await sandbox.until('all targets', async () => (await askPrometheus(address, 'queue', '')).length === jobs.length);

  // A scrape has the time at which it began, and one may be under way.
  const startUnixMs = Date.now() - 1_000;
  for (const name of Object.keys(targets)) scrapes.set(name, 0);
  await sandbox.until('the scrapes', () => Promise.resolve(Math.min(...scrapes.values()) >= targets.sound.length));
  const run = { startUnixMs, durationMs: Date.now() - startUnixMs };

  const queries = {
    ...Object.fromEntries(Object.keys(targets).map((name) => [name, `queue{job="${name}"}`])),
    oneOfTwo: 'max(queue{job=~"sound|early"})',
    answering: 'sum(up)',
  };
  const plan = planOf(
    JSON.stringify({
      config: { baseUrl: exporter.url, duration: '10s' },
      load: { model: 'rps', target: 1 },
      monitoring: { prometheus: sandbox.url },
      metrics: Object.fromEntries(Object.entries(queries).map(([name, query]) => [name, { query }])),
      scenarios: [{ name: 'any', steps: [{ request: { path: '/' } }] }],
    }),
  );
  const monitored = { plan, secrets: () => Promise.resolve({}) };
  const readings = await new Monitor({}).read(monitored, run, context.signal);
  const gap: unknown = expect.stringMatching(/could not scrape|has no samples from/);
  expect(Object.fromEntries(readings.map((each) => [each.name, coverageOf(each, 0, run.durationMs).missing]))).toEqual({
    sound: undefined,
    rarely: undefined,
    early: gap,
    mostly: gap,
    always: gap,
    oneOfTwo: expect.stringMatching(
      /^Prometheus could not scrape 127\.0\.0\.1:\d+ \(job early\) from 0:0\d to 0:0\d$/,
    ) as unknown,
    answering: undefined,
  });
});
