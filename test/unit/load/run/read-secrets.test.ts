import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { systemClock } from '../../../../node/src/lib/clock.ts';
import { TuttiError } from '../../../../node/src/lib/errors.ts';
import { silentLog } from '../../../../node/src/lib/log.ts';
import { secretsIn, withBaseUrl } from '../../../../node/src/load/plan/secrets.ts';
import { createGeneratorPool } from '../../../../node/src/load/run/generators/generator-pool.ts';
import { secretReader } from '../../../../node/src/load/run/read-secrets.ts';
import { readSettings } from '../../../../node/src/settings/read.ts';
import { aPlan, aStep } from '../generator/fixtures.ts';
import { minimal, planOf, problemsOf } from '../plan/a-plan.ts';

const folder = mkdtempSync(join(tmpdir(), 'tutti-secrets-'));
const secrets = join(folder, 'secrets');
mkdirSync(secrets);
writeFileSync(join(secrets, 'password'), 'p4ssword\n');
writeFileSync(join(folder, 'cluster'), 'a secret of the cluster');
symlinkSync(join(folder, 'cluster'), join(secrets, 'cluster-secret'));
afterAll(() => rmSync(folder, { recursive: true }));

const environment = { API_TOKEN: 't0ken-of-the-api', HOME: '/root' };
const read = (path: string, variables: Record<string, string>): Promise<unknown> =>
  secretReader({ settings: readSettings(variables), environment, machine: () => 'node a' })(
    aPlan({ scenarios: [{ name: 'a', weight: 1, steps: [aStep({ path })] }] }),
  ).catch((error: unknown) => {
    const { code, message } = TuttiError.from(error);
    return `${code}: ${message}`;
  });

describe('the values that a plan reads from a machine', () => {
  it('are those that its operator allows', async () => {
    const settings = { PLAN_ENV: 'API_TOKEN, OTHER', PLAN_SECRETS_DIR: secrets };
    expect(await read('/${env.API_TOKEN}/${secret.password}/${id}', settings)).toEqual({
      'env.API_TOKEN': 't0ken-of-the-api',
      'secret.password': 'p4ssword',
    });
    expect(await read('/${env.HOME}', settings)).toBe(
      'NOT_SET_UP: node a: the plan uses ${env.HOME}, but PLAN_ENV does not list HOME; add it to let plans read it',
    );
    expect(await read('/${env.OTHER}', settings)).toContain('the environment variable OTHER is not set');
    expect(await read('/${secret.none}', settings)).toContain('PLAN_SECRETS_DIR has no file none');
    expect(await read('/${secret.password}', {})).toContain('PLAN_SECRETS_DIR is not set');
  });

  it.each(['utf8', 'utf16le'] as const)('lose the byte-order mark that PowerShell writes in %s', async (encoding) => {
    writeFileSync(join(secrets, encoding), '\ufeffp4sswört\r\n', encoding);
    expect(await read(`/\${secret.${encoding}}`, { PLAN_SECRETS_DIR: secrets })).toEqual({
      [`secret.${encoding}`]: 'p4sswört',
    });
  });

  it('include the files in PLAN_ENV_DIR, but no further variables', async () => {
    const settings = { PLAN_ENV: 'API_TOKEN', PLAN_ENV_DIR: secrets };
    expect(await read('/${env.API_TOKEN}/${env.password}', settings)).toEqual({
      'env.API_TOKEN': 't0ken-of-the-api',
      'env.password': 'p4ssword',
    });
    expect(await read('/${env.HOME}', settings)).toContain('PLAN_ENV_DIR has no file HOME');
  });

  it('are never the secrets of tutti', async () => {
    expect(() => readSettings({ PLAN_ENV: 'API_TOKEN,CLUSTER_SECRET' })).toThrow(
      'PLAN_ENV: CLUSTER_SECRET is a setting of tutti, which plans must not read',
    );
    const settings = { PLAN_SECRETS_DIR: secrets, CLUSTER_SECRET_FILE: join(folder, 'cluster') };
    expect(await read('/${secret.cluster-secret}', settings)).toContain('is a secret of tutti itself');
    expect(problemsOf(minimal.replace('path: /', 'path: "/${secret.../cluster}"'))).toHaveLength(1);
  });
});

it('a machine without the values prepares no generator, and says why', async () => {
  const readSecrets = secretReader({ settings: readSettings({}), environment, machine: () => 'node a' });
  const create = createGeneratorPool({ count: 1, clock: systemClock, log: silentLog, readSecrets });
  const plan = aPlan({ baseUrl: 'http://${env.TARGET}' });
  const unused = { onStarted: () => undefined, onInterval: () => undefined, onFault: () => undefined };
  const generators = create({ plan, seed: 1, slot: 'a', prepareTimeoutMs: 1_000 }, unused);
  expect(await generators.prepare()).toEqual({
    ok: false,
    step: 'read secrets',
    message: 'node a: the plan uses ${env.TARGET}, but PLAN_ENV does not list TARGET; add it to let plans read it',
  });
  expect(generators.aliveCount()).toBe(0);
});

it('a plan can take its target from the machine', () => {
  const plan = planOf(minimal.replace('http://shop.example', '"https://${env.TARGET}:8443/shop"'));
  expect(secretsIn(plan)).toEqual(['env.TARGET']);
  expect(withBaseUrl(plan, { 'env.TARGET': '10.0.0.7' })).toMatchObject({
    ok: true,
    value: { baseUrl: 'https://10.0.0.7:8443/shop' },
  });
  expect(withBaseUrl(plan, { 'env.TARGET': 'a b' })).toMatchObject({ ok: false });
  expect(problemsOf(minimal.replace('http://shop.example', '"http://${host}"'))[0]).toContain('${env.TARGET}');
});

it('a variable that looks like one of the environment is explained', () => {
  expect(problemsOf(minimal.replace('path: /', 'path: "/${API_TOKEN}"'))[0]).toContain(
    'to read an environment variable, write ${env.API_TOKEN}',
  );
});
