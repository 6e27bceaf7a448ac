import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { parse } from 'yaml';
import type { Engine } from '../../../../infra/src/cloud/pulumi/engine.ts';
import type { CloudFailure } from '../../../../infra/src/failure.ts';
import type { Compute } from '../../../../infra/src/google/compute.ts';
import { ownHistory } from '../../../../node/src/cli/results/own-history.ts';
import { issueCertificate, makeAuthority } from '../../../../node/src/lib/net/certificates.ts';
import { definitionOf } from '../../../../infra/src/cloud/stacks/flags.ts';
import { leftoverWarnings, ownStacksIn } from '../../../../infra/src/cloud/stacks/own-stacks.ts';
import { loadCloudPlan } from '../../../../infra/src/plan-file.ts';
import { planCluster } from '../../../../infra/src/plan/cluster-plan.ts';
import { allOf, fakeContext, healthOf, machine, type Parts } from '../../../support/cloud/fake-context.ts';
import {
  failed,
  flags,
  folder,
  logsOf,
  nodes,
  own,
  planFile,
  planText,
  putResult,
  replaceStorage,
  report,
  start,
  storage,
  submission,
  useFakeProject,
} from './fake-project.ts';
import { fingerprintOf } from '../../../../node/src/load/baselines.ts';
import { planOf } from '../../load/plan/a-plan.ts';

useFakeProject();

function savedLogs(): readonly string[] {
  const failures = join(folder, '../cloud-failures');
  return existsSync(failures) ? readdirSync(failures).map((name) => join(failures, name)) : [];
}

const runsInHistory = async (): Promise<readonly string[]> => (await ownHistory().list()).runs.map(({ id }) => id);

/** The user presses Ctrl-C at the first pause. */
function interruptedDuringRun(): Parts {
  const interrupt = new AbortController();
  const pause = (): Promise<void> => (interrupt.abort(), Promise.reject(new Error('interrupted')));
  return { signal: interrupt.signal, pause };
}

describe('run', () => {
  it('shows the cost, runs the plan on a cluster with a time limit, writes the report and leaves nothing', async () => {
    let saved: unknown;
    const up = (): Promise<object> => {
      saved = parse(readFileSync(join(own.folder, 'Pulumi.dev.yaml'), 'utf8'));
      expect([statSync(own.folder).mode & 0o777, storage.objects.size]).toEqual([0o700, 0]);
      return Promise.resolve({});
    };
    const out = join(folder, 'result.json');
    const { code, done, progress } = start({ engine: { up: up as never } }, { out: [out] });
    expect(await code).toBe(0);
    expect(saved).toMatchObject({ config: { 'gcp:project': 'my-project', 'tutti:runtime': { maxRunMinutes: 31 } } });
    expect(progress).toContainEqual(expect.stringMatching(/^nodes +about 0\.08 USD for this run/));
    expect(JSON.parse(readFileSync(out, 'utf8'))).toMatchObject({ run: { submission } });
    expect([done, await storage.list('my-results'), existsSync(own.folder), nodes.open]).toEqual([
      ['destroy'],
      [],
      false,
      0,
    ]);
    expect(savedLogs()).toEqual([]);
  });

  it('says that the last push of metrics has failed', async () => {
    nodes.run = { ...nodes.run, runId: report.run.id, outputs: { done: true, problems: ['could not push metrics'] } };
    const setting = ['OTLP_ENABLED=true', 'OTEL_EXPORTER_OTLP_ENDPOINT=https://collector.example'];
    const { code, progress } = start({}, { setting });
    expect(await code).toBe(0);
    expect(progress).toContain('warning: could not push metrics');
  });

  it('shows each failed tunnel on a line of its own', async () => {
    let nowMs = 0;
    const tunnels = { ...nodes.tunnels, open: failed('gcloud ended (1): ERROR\r\n4003: failed to connect') };
    const { code, progress } = start({ tunnels, nowMs: () => (nowMs += 600_000) });
    await expect(code).rejects.toThrow('the logs of the nodes are in');
    expect(progress).toContain('    us-east1-1: gcloud ended (1): ERROR');
    expect(progress.join()).not.toMatch(/\\[rn]/);
  });

  it('gives the token for a URL to Pulumi as a variable, whereas an upload refuses it', async () => {
    vi.stubEnv('TARGET_TOKEN', 'stale');
    onTestFinished(() => void vi.unstubAllEnvs());
    const request = { requestOptions: [['header', 'Authorization: Bearer zebra']] as never };
    expect(await start({}, { ...request, keep: true }, 'https://shop.example').code).toBe(0);
    const config = readFileSync(join(own.folder, 'Pulumi.dev.yaml'), 'utf8');
    expect(parse(config)).toMatchObject({ config: { 'tutti:env': ['TARGET_TOKEN'] } });
    expect([process.env.TARGET_TOKEN, config.includes('zebra')]).toEqual(['zebra', false]);
    expect(await storage.read('my-plans', 'plan.yaml')).toContain('"Bearer ${env.TARGET_TOKEN}"');
    const stack = { planValues: ['env.TARGET_TOKEN'], googleAudiences: null, signsTokens: false, allowsCode: false };
    await expect(loadCloudPlan('https://shop.example', stack, [], { ...request, rate: 1 })).rejects.toThrow(
      '--env TOKEN',
    );
  });

  it('uploads the limits of a baseline beside the plan, and creates nothing if it has another load', async () => {
    const text = `${planText}thresholds: [{ metric: requests, expect: count > baseline + 100 }]\n`;
    writeFileSync(planFile, text);
    const baseline = join(folder, 'main.json');
    writeFileSync(baseline, JSON.stringify(report));
    await expect(start({}, { baseline }).code).rejects.toThrow('this run cannot be compared');
    expect(own.record).toBeNull();
    const regions = flags.regions.split(',');
    const run = { ...report.run, fingerprint: fingerprintOf(planOf(text)) };
    const [nodesThen, regionsThen] = [report.nodes, report.regions].map(([first]) =>
      regions.map((region) => ({ ...first, region })),
    );
    writeFileSync(baseline, JSON.stringify({ ...report, run, nodes: nodesThen, regions: regionsThen }));
    // The prepared result is that of the first object in the bucket.
    const write = vi.spyOn(storage, 'write').mockResolvedValueOnce(undefined as never);
    await start({}, { baseline }).code;
    const [[, object, json], [, , uploaded, , , metadata]] = write.mock.calls as unknown as [string[], unknown[]];
    expect(JSON.parse(json!)).toMatchObject({ kind: 'compared', limits: [{ limit: report.totals.requests + 100 }] });
    expect([uploaded, metadata]).toEqual([text, { tutti: JSON.stringify({ baselineObject: object }) }]);
  });

  it('finds its earlier run with --baseline recent', async () => {
    writeFileSync(planFile, `${planText}thresholds: [{ metric: requests, expect: count > baseline + 100 }]\n`);
    const earlier = { ...report, run: { ...report.run, planName: null, planFile: 'plan.yaml' } };
    await start({ pause: () => Promise.resolve(putResult(earlier)) }).code;
    await expect(start({}, { baseline: 'recent' }).code).rejects.toThrow('this run cannot be compared');
  });

  it('creates nothing for a plan with code, unless it can pass --allow-code on', async () => {
    writeFileSync(join(folder, 'helpers.ts'), 'export const sign = () => 1;');
    writeFileSync(planFile, `${planText}code: helpers.ts\n`);
    await expect(start().code).rejects.toThrow('create the stack with --allow-code');
    expect(own.record).toBeNull();
    const write = vi.spyOn(storage, 'writeFile').mockResolvedValue();
    await start({}, { allowCode: true, keep: true }).code;
    expect(readFileSync(join(own.folder, 'Pulumi.dev.yaml'), 'utf8')).toMatch(/PLAN_ALLOW_CODE\W+true/);
    expect(write.mock.calls[0]).toContain('helpers.ts');
  });

  it('continues an up that has failed because a new account was unknown', async () => {
    const errors = ['Error 400: Service account a@my-project.iam.gserviceaccount.com does not exist., badRequest'];
    const up: Engine['up'] = () => (errors.length > 0 ? failed(errors.pop()!)() : Promise.resolve({}));
    const { code, progress } = start({ engine: { up } });
    expect(await code).toBe(0);
    expect(progress).toContainEqual(expect.stringContaining('continuing in 5 s'));
  });

  it('saves the masked logs of a cluster that does not form, before it deletes them', async () => {
    writeFileSync(join(folder, 'key'), 'swordfish\n');
    nodes.health.set('asia-east1-1', healthOf('asia-east1-1', { cluster_formed: false, leader_id: null }));
    const line = (level: string, msg: string): string => JSON.stringify({ level, msg });
    const logs: Record<string, readonly string[]> = {
      'id-tutti-dev-asia-east1-1': [line('error', 'cannot use swordfish'), line('info', 'forming')],
      'id-tutti-dev-us-east1-1': ['sent Bearer abc123def456', line('info', 'forming')],
    };
    const serialPort: Compute['serialPort'] = ({ instance }) =>
      Promise.resolve(
        instance.includes('europe') ? '[ 3.1] acpi: probe failed\r\n[ 9.2] docker[71]: pull access denied\r\n' : '',
      );
    let atDeletion: readonly string[] = [];
    const destroy = (): Promise<object> => ((atDeletion = savedLogs()), Promise.resolve({}));
    let nowMs = 0;
    const parts = { logging: logsOf(logs), compute: { serialPort }, engine: { destroy: destroy as never } };
    const { code, progress } = start(
      { ...parts, nowMs: () => (nowMs += 600_000) },
      { secret: [`KEY=${join(folder, 'key')}`] },
    );
    const failure = (await code.catch((thrown: unknown) => thrown)) as CloudFailure;
    const [file = ''] = atDeletion;
    expect([failure.exitCode, failure.message]).toEqual([122, expect.stringContaining(`are in ${file}`)]);
    const at = progress.findIndex((text) => text.startsWith('collecting'));
    expect(progress.slice(at + 1, at + 5)).toEqual([
      '  asia-east1-1: cannot use ***',
      '  europe-west1-1: docker: pull access denied',
      '  us-east1-1: last logged: forming',
      '  europe-west1-1: Cloud Logging has no line from tutti itself',
    ]);
    const saved = readFileSync(file, 'utf8');
    expect(saved).toMatch(/== europe-west1-1: RUNNING; connected\n-- serial port\n.*acpi[^]*sent Bearer \*\*\*/);
    expect([saved, ...progress, failure.message].join()).not.toMatch(/swordfish|abc123|tutti cloud (status|logs)/);
    expect(statSync(file).mode & 0o777).toBe(0o600);
  });

  it('masks the client key and secret settings in the logs, also a single one of several headers', async () => {
    const { key, certificate } = issueCertificate(makeAuthority('test', 1), ['DNS:client'], 1);
    writeFileSync(join(folder, 'client.key'), key);
    writeFileSync(join(folder, 'client.pem'), certificate);
    // These do not look like credentials, which the mask would hide without knowing them.
    const headers = 'x-team=marigold,x-tenant=larkspur';
    vi.stubEnv('OTEL_EXPORTER_OTLP_HEADERS', headers);
    const setting = [
      `CLIENT_KEY_PATH=${join(folder, 'client.key')}`,
      `CLIENT_CERT_PATH=${join(folder, 'client.pem')}`,
      'OTLP_ENABLED=true',
      'OTEL_EXPORTER_OTLP_ENDPOINT=https://collector.example',
      'OTEL_EXPORTER_OTLP_HEADERS',
    ];
    const line = JSON.stringify({ level: 'error', msg: `sent ${headers} as larkspur with ${key}` });
    const logging = logsOf({ 'id-tutti-dev-asia-east1-1': [line] });
    const { code, progress } = start({ engine: { up: failed('not ready') }, logging }, { setting });
    await expect(code).rejects.toThrow('not ready');
    expect(readFileSync(savedLogs()[0]!, 'utf8')).toContain('"sent *** as *** with ***"');
    expect(progress).toContain('  asia-east1-1: sent *** as *** with ***');
  });

  it('shows why a pool has failed without outputs or logs, and deletes the stack all the same', async () => {
    const { accountId } = planCluster(definitionOf(flags, 'dev').config).nodes[2]!;
    const pool = { ...machine(accountId, 'us-east1', 'FAILED'), failure: 'the image was not found' };
    const isThere = (): boolean => own.record !== null && !done.includes('destroy');
    const { code, done, progress } = start(
      {
        engine: { up: failed('not ready'), outputs: () => Promise.resolve(null) },
        pools: { ...fakeContext().context.pools, list: () => Promise.resolve(isThere() ? [pool] : []) },
        logging: { entries: failed('403') },
      },
      { runtime: 'cloudrun' },
    );
    await expect(code).rejects.toThrow('not ready');
    expect(progress.join('\n')).toMatch(/us-east1-1: FAILED: the image was not found\n.*could not read the logs: 403/);
    expect([done, savedLogs().length]).toEqual([['destroy'], 1]);
  });

  it.each([
    ['was aborted', { ...report, run: { ...report.run, state: 'aborted' } }, 123],
    ['lost nodes', { ...report, verdict: { ...report.verdict, kind: 'degraded' } }, 121],
  ])('saves the logs of a run that %s', async (_, result, exitCode) => {
    const pause = (): Promise<void> => Promise.resolve(putResult(result));
    expect([await start({ pause }).code, savedLogs().length]).toEqual([exitCode, 1]);
  });

  it('saves the logs after Ctrl-C while the cluster forms, but not while the stack is created', async () => {
    const interrupt = new AbortController();
    const up = (): Promise<never> => (interrupt.abort(), Promise.reject(new Error('interrupted')));
    await expect(start({ signal: interrupt.signal, engine: { up } }).code).rejects.toThrow('interrupted');
    expect(savedLogs()).toEqual([]);
    nodes.health.set('asia-east1-1', healthOf('asia-east1-1', { cluster_formed: false, leader_id: null }));
    const logging = logsOf({ 'id-tutti-dev-asia-east1-1': ['found no peers'] });
    const { code, done } = start({ ...interruptedDuringRun(), logging });
    await expect(code).rejects.toThrow('interrupted');
    expect(savedLogs().map((file) => readFileSync(file, 'utf8'))).toEqual([expect.stringContaining('found no peers')]);
    expect(done).toEqual(['up', 'destroy']);
  });

  it('deletes what a failed up has created', async () => {
    const engine = { up: failed('no machines left'), outputs: () => Promise.resolve(null) };
    const { code, done } = start({ engine, compute: { machines: () => allOf([]) } });
    await expect(code).rejects.toThrow('no machines left');
    expect([done, existsSync(own.folder), savedLogs()]).toEqual([['destroy'], false, []]);
  });

  it('stops the run at Ctrl-C, with the token, and deletes the stack with a signal that is not aborted', async () => {
    const tokens: unknown[] = [];
    nodes.onStop = (authorization) => (tokens.push(authorization), putResult());
    const aborted: boolean[] = [];
    const { code } = start({
      ...interruptedDuringRun(),
      engine: { destroy: (_tell, signal) => (aborted.push(signal.aborted), Promise.resolve({})) },
    });
    expect(await code).toBe(0);
    expect([tokens, aborted]).toEqual([['Bearer the-token'], [false]]);
  });

  it('stops the run through the tunnel that shows it', async () => {
    const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
    const interrupt = new AbortController();
    const { run } = nodes;
    let reads = 0;
    // Only the display reads the run twice through one tunnel.
    nodes.run = { toJSON: () => (++reads === 2 && interrupt.abort(), run) };
    nodes.onStop = () => putResult();
    const { signal } = interrupt;
    const open: typeof nodes.tunnels.open = (...given) =>
      signal.aborted ? failed('too late')() : ((reads = 0), nodes.tunnels.open(...given));
    const { code } = start({
      signal,
      tunnels: { ...nodes.tunnels, open },
      pause: () => delay(60_000, undefined, { signal }),
    });
    expect(await code).toBe(0);
    expect(write).toHaveBeenCalledWith(expect.stringContaining('stopped run-1'));
  });

  it('deletes the stack if the stopped run has no result, but keeps results that the user has not got', async () => {
    storage.put('my-results', 'late.html', '');
    const { code, done, progress } = start(interruptedDuringRun());
    await expect(code).rejects.toThrow('interrupted');
    expect(done).toEqual(['up', 'destroy']);
    expect(progress.at(-1)).toContain('the results are kept in gs://my-results');
  });

  it('has the result in the history before it deletes the stack', async () => {
    let atDeletion: readonly string[] = [];
    const destroy = async (): Promise<object> => ((atDeletion = await runsInHistory()), {});
    expect(await start({ engine: { destroy: destroy as never } }).code).toBe(0);
    expect([atDeletion, await storage.list('my-results')]).toEqual([[report.run.id], []]);
  });

  it.each([
    ['--no-history', { history: false }, ''],
    ['HISTORY_MAX_RUNS=0', {}, '0'],
  ])('saves the result in a temporary file with %s, unless --out or --json has it', async (_, options, maxRuns) => {
    vi.stubEnv('HISTORY_MAX_RUNS', maxRuns);
    vi.stubEnv('TMPDIR', folder);
    await start({}, { ...options, out: [join(folder, 'result.json')] }).code;
    replaceStorage();
    await start({}, options).code;
    replaceStorage();
    await start({}, { ...options, json: false }).code;
    const saved = readdirSync(folder).filter((name) => name.startsWith('tutti-result-'));
    expect(saved.map((name) => JSON.parse(readFileSync(join(folder, name), 'utf8')) as unknown)).toMatchObject([
      { run: { submission } },
    ]);
    expect(await runsInHistory()).toEqual([]);
  });

  it('keeps the bucket if no disk takes the result', async () => {
    for (const name of ['XDG_STATE_HOME', 'TMPDIR']) vi.stubEnv(name, planFile);
    const { code, done, progress } = start();
    await code;
    expect([done, (await storage.list('my-results', '2026')).length]).toEqual([['up', 'destroy'], 1]);
    expect(progress.at(-1)).toContain('the results are kept in gs://my-results');
  });

  it('creates nothing if a limit of the history is invalid', async () => {
    vi.stubEnv('HISTORY_MAX_MIB', 'many');
    await expect(start().code).rejects.toThrow('HISTORY_MAX_MIB');
    expect(own.record).toBeNull();
  });

  it('waits for a setup and a teardown that take nine minutes each', async () => {
    const steps = '[{ request: { method: GET, path: / } }]';
    writeFileSync(planFile, `${planText}setup: ${steps}\nteardown: ${steps}\n`);
    let nowMs = 0;
    const pause = (): Promise<void> => Promise.resolve((nowMs += 60_000) === 28 * 60_000 ? putResult() : undefined);
    const { code, progress } = start({ nowMs: () => nowMs, pause });
    expect(await code).toBe(0);
    expect(progress).toContainEqual(expect.stringContaining('stop automatically after 51 min'));
  });

  it('fails if it cannot delete the stack; the next command warns, and the next run deletes it first', async () => {
    const first = start({ engine: { destroy: failed('no network') } });
    expect(await first.code).toBe(1);
    expect(first.progress.at(-1)).toContain('NOT DELETED');
    expect(leftoverWarnings(ownStacksIn(folder))).toEqual([expect.stringContaining('tutti cloud destroy --stack dev')]);
    replaceStorage();
    const second = start();
    await second.code;
    expect(second.done).toEqual(['destroy', 'up', 'destroy']);
  });

  it('leaves the cluster up with --keep, and no later run deletes it', async () => {
    const { code, done } = start({}, { keep: true });
    await code;
    expect([done, leftoverWarnings([own])]).toEqual([['up'], []]);
    await expect(start().code).rejects.toThrow('tutti cloud upload');
  });

  it('does not touch a stack that another process is using', async () => {
    own.save(definitionOf(flags, 'dev'), 'temporary');
    writeFileSync(join(own.folder, 'pid'), String(process.ppid));
    await expect(start().code).rejects.toThrow(`process ${process.ppid} is using stack dev`);
    expect(leftoverWarnings([own])).toEqual([]);
  });
});
