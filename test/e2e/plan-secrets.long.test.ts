import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { contentTypes } from '../../node/src/report/formats.ts';
import { plantSecrets, type PlantedSecrets } from '../support/planted-secrets.ts';
import { TestCluster } from './support/cluster.ts';
import { collectorForTest } from './support/collector.ts';
import { tutti } from './support/tutti.ts';

let planted: PlantedSecrets;
let cluster: TestCluster;
let environment: Record<string, string>;
/** Has the files that a user writes. */
const own = mkdtempSync(join(tmpdir(), 'tutti-secrets-'));

const fromPrometheus = /note0.{1,9}said \*\*\*[^]*status 400 \(said \*\*\*/;

function environmentOf({ ofMachine }: PlantedSecrets): Record<string, string> {
  const { 'env.TARGET': TARGET = '', 'env.PHRASE': PHRASE = '' } = ofMachine;
  const folder = mkdtempSync(join(own, 'secrets-'));
  for (const name of ['phrase', 'client'])
    writeFileSync(join(folder, name), ofMachine[`secret.${name}`]!, { mode: 0o600 });
  return { PLAN_ENV: 'TARGET,PHRASE', PLAN_SECRETS_DIR: folder, TARGET, PHRASE };
}

beforeAll(async () => {
  planted = await plantSecrets(100);
  environment = environmentOf(planted);
  cluster = await TestCluster.prepare(1);
  cluster.startNode('a', { 'log-level': 'debug' }, environment);
  await cluster.formed();
});
afterAll(async () => {
  await cluster.stop();
  planted.close();
  rmSync(own, { recursive: true, force: true });
});

const textOf = (bytes: Buffer): string =>
  (bytes[0] === 0x1f && bytes[1] === 0x8b ? gunzipSync(bytes) : bytes).toString('latin1');

/** Reads all files below a folder, and unpacks those that are compressed. */
const written = (folder: string): readonly string[] =>
  readdirSync(folder, { withFileTypes: true, recursive: true }).flatMap((entry) =>
    entry.isFile() ? [textOf(readFileSync(join(entry.parentPath, entry.name)))] : [],
  );

it('secrets that the target repeats reach no report, log or disk of a cluster', async () => {
  const { run_id: id } = await cluster.submit(planted.monitoredText, 'one');
  await planted.played;
  await cluster.until('the run to be in the history', async () =>
    JSON.stringify(await cluster.client.get('/runs')).includes(id),
  );
  const reports = ['.html', '.csv', '.xml', '.md'].map((format) => `/result${format}`);
  const stored = ['/runs', `/runs/${id}`, ...reports.map((path) => `/runs/${id}${path}`)];
  const ofNode = ['/result/local', '/plan', '/metrics', '/health', '/health/cluster'];
  for (const path of ['/result', ...reports, '/live', '/run', ...stored, ...ofNode]) {
    const response = await fetch(`http://${cluster.member('a').api}${path}`);
    const text = await response.text();
    expect([path, response.status, planted.leaksIn(text)]).toEqual([path, 200, []]);
    if (path === `/runs/${id}`) expect(text).toMatch(fromPrometheus);
    if (path === '/result') expect(text.match(/said \*\*\*/g)!.length).toBeGreaterThan(planted.failingSteps);
  }
  expect(planted.leaksIn(JSON.stringify(cluster.log('a')))).toEqual([]);
  const files = written(cluster.directory).join('');
  expect(files).toContain('said ***');
  expect(planted.leaksIn(files, true)).toEqual([]);
});

it('they reach no terminal, file, history or collector of a run on one machine', async () => {
  const fresh = await plantSecrets(101);
  onTestFinished(() => fresh.close());
  const { endpoint, pushed } = await collectorForTest();
  const [plan, out] = [join(own, 'monitored.json'), mkdtempSync(join(own, 'out-'))];
  writeFileSync(plan, fresh.monitoredText);
  const variables = { ...environmentOf(fresh), XDG_STATE_HOME: out, OTEL_EXPORTER_OTLP_ENDPOINT: endpoint };
  const files = Object.keys(contentTypes).flatMap((format) => ['--out', join(out, `result.${format}`)]);
  const [result, samples] = [join(out, 'result.json'), join(out, 'samples.csv')];
  const alone = ['--generators', '1', '--metrics-addr', 'none'];
  for (const [shown, ...command] of [
    ['said ***', 'run', plan, ...alone, ...files, '--samples', samples, '--otlp', '--verbose'],
    ['said ***', 'report', result],
    ['said ***', 'compare', result, result],
    ['up{token="***"}', 'validate', plan],
    ['"password": "***"', 'validate', plan, '--json'],
  ]) {
    const { stdout, stderr } = await tutti(command, variables);
    expect(stdout + stderr).toContain(shown);
    expect([command, fresh.leaksIn(stdout + stderr)]).toEqual([command, []]);
  }
  expect(readFileSync(samples, 'utf8')).toContain('/machine?a=***&b=***');
  expect(readFileSync(result, 'utf8')).toMatch(fromPrometheus);
  expect(pushed).not.toEqual([]);
  const outputs = [...written(out), ...pushed.map(({ body }) => body.toString('latin1'))];
  expect(outputs.flatMap((text) => fresh.leaksIn(text))).toEqual([]);
  const unmasked = await tutti(['validate', plan, '--show-secrets'], variables);
  expect(fresh.leaksIn(unmasked.stdout)).toEqual(expect.arrayContaining(['header', 'variable', 'monitorPassword']));
});

it('tutti try hides the same secrets, but neither the origin of the target nor the number of an error', async () => {
  const file = join(own, 'plan.json');
  writeFileSync(file, planted.planText);
  const { stdout, stderr } = await tutti(['try', file, '--verbose'], environment);
  expect(stdout, stderr).toContain(`> GET ${planted.url}/setup\n`);
  expect(stdout).toContain('< {"code":4012,"text":"said ***');
  const brief = await tutti(['try', file], environment);
  expect(brief.stdout).toContain('***');
  expect(planted.leaksIn(stdout + stderr + brief.stdout + brief.stderr)).toEqual([]);
});

it('a plan that reads anything else is refused with the name of the setting', async () => {
  await expect(cluster.submit(planted.planText.replace('env.PHRASE', 'env.PATH'), 'two')).rejects.toMatchObject({
    code: 'NOT_SET_UP',
    message: expect.stringContaining('PLAN_ENV does not list PATH') as string,
  });
});
