import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { endpointsOf } from '../../../../infra/src/google/endpoints.ts';
import { loggingOf } from '../../../../infra/src/google/logging.ts';
import { projectFactsOf } from '../../../../infra/src/google/project.ts';
import { GoogleFailure } from '../../../../node/src/integrations/google/failure.ts';
import { type GoogleRest, googleRest } from '../../../../infra/src/google/requests.ts';
import { secretsOf } from '../../../../infra/src/google/secrets.ts';
import { type Engine, rememberProject } from '../../../../infra/src/cloud/pulumi/engine.ts';
import { fakeContext } from '../../../support/cloud/fake-context.ts';
import { FakeGoogleCloud } from '../../../support/cloud/fake-google-cloud.ts';
import { stackOutputs } from '../../../support/cloud/outputs.ts';

let google: FakeGoogleCloud;
let rest: GoogleRest;
const token = (): Promise<Headers> => Promise.resolve(new Headers({ authorization: 'Bearer secret' }));
beforeEach(async () => {
  google = await FakeGoogleCloud.start();
  rest = googleRest({
    endpoints: endpointsOf(google.environment),
    credentials: token,
    signal: new AbortController().signal,
  });
});
afterEach(() => google.stop());
const secret = 'projects/p/secrets/s';
const failed = async (asked: Promise<unknown>): Promise<unknown> => asked.catch((thrown: unknown) => thrown);

describe('a request to an API of Google', () => {
  it('is repeated after a temporary error, unless it changes something', async () => {
    google.secrets.set(secret, ['first']);
    google.failures.push({ status: 503, body: 'later' }, { status: 429, body: {} });
    expect(await secretsOf(rest).hasVersion(secret)).toBe(true);
    expect(google.asked).toHaveLength(3);
    google.failures.push({ status: 503, body: 'later' });
    const failure = await failed(secretsOf(rest).addVersion(secret, 'second'));
    expect((failure as GoogleFailure).message).toBe(
      `secretManager ${secret}:addVersion: Google responded with 503 (later)`,
    );
    expect(google.secrets.get(secret)).toEqual(['first']);
  });

  it('reports a refusal with the request, the message of Google and the remedy', async () => {
    const error = { message: 'Required permission', details: [{ reason: 'IAM_PERMISSION_DENIED' }] };
    google.failures.push({ status: 403, body: { error } });
    const failure = (await failed(secretsOf(rest).hasVersion(secret))) as GoogleFailure;
    expect(failure.message).toMatch(
      /^secretManager \S+: access denied \(403\) \(Required permission\); .*tutti cloud doctor/,
    );
    expect([failure.status, failure.reason, google.asked.length]).toEqual([403, 'IAM_PERMISSION_DENIED', 1]);
    google.failures.push({ status: 401, body: 'who?' });
    expect(String(await failed(secretsOf(rest).hasVersion(secret)))).toContain('gcloud auth application-default login');
  });

  it('carries no token over an unencrypted connection', async () => {
    google.secrets.set(secret, ['first']);
    await secretsOf(rest).hasVersion(secret);
    expect(google.headers[0]!.authorization).toBeUndefined();
  });

  it('uses the quota of the project of the stack once the outputs or the configuration have named it', async () => {
    const sent: (string | null)[] = [];
    vi.stubGlobal('fetch', (_: URL, { headers }: { headers: Headers }) => {
      sent.push(headers.get('x-goog-user-project'));
      return Promise.resolve(new Response('{}'));
    });
    try {
      const asked = async (know: (engine: Engine) => Promise<unknown>): Promise<void> => {
        const { engine, projectId } = rememberProject(fakeContext().context.engine);
        const endpoints = endpointsOf({});
        const signal = new AbortController().signal;
        const encrypted = googleRest({ endpoints, credentials: token, signal, quotaProject: projectId });
        await know(engine);
        await secretsOf(encrypted).addVersion(secret, 'text');
      };
      await asked((engine) => engine.outputs());
      await asked((engine) => engine.config());
      await asked(() => Promise.resolve());
    } finally {
      vi.unstubAllGlobals();
    }
    expect(sent).toEqual([stackOutputs.project, 'my-project', null]);
  });

  it('names the host that does not answer', async () => {
    const endpoints = { ...endpointsOf(google.environment), logging: new URL('http://127.0.0.1:1/v2/') };
    const nobody = googleRest({ endpoints, credentials: token, signal: new AbortController().signal });
    const question = { project: 'p', ids: ['1'], since: '', limit: 1 };
    const failure = await failed(loggingOf(nobody).entries(question));
    expect(failure).toBeInstanceOf(GoogleFailure);
    expect((failure as Error).message).toContain('logging entries:list at 127.0.0.1:1: ');
  });

  it('is cancelled when the user interrupts', async () => {
    const interrupted = new AbortController();
    const endpoints = endpointsOf(google.environment);
    const one = googleRest({ endpoints, credentials: token, signal: interrupted.signal });
    google.failures.push({ status: 503, body: '' }, { status: 503, body: '' }, { status: 503, body: '' });
    const asked = failed(secretsOf(one).hasVersion(secret));
    interrupted.abort(new Error('interrupted'));
    expect(((await asked) as Error).message).toMatch(/abort|interrupted/);
  });
});

describe('endpointsOf', () => {
  it('returns the endpoints of Google unless a variable replaces one', () => {
    expect(endpointsOf({}).compute.href).toBe('https://compute.googleapis.com/compute/v1/');
    const given = { GOOGLE_COMPUTE_CUSTOM_ENDPOINT: 'https://private.example/compute/v1' };
    expect(endpointsOf(given).compute.href).toBe('https://private.example/compute/v1/');
  });

  it.each(['nonsense', 'ftp://x/'])('names the variable with an invalid URL (%s)', (url) => {
    expect(() => endpointsOf({ GOOGLE_STORAGE_CUSTOM_ENDPOINT: url })).toThrow('GOOGLE_STORAGE_CUSTOM_ENDPOINT');
  });
});

describe('Cloud Logging', () => {
  it('returns the newest entries, oldest first, both text and JSON', async () => {
    const resource = { type: 'gce_instance', labels: { instance_id: '7' } };
    google.entries = [
      { insertId: 'b', timestamp: '2026-11-22T00:00:02Z', severity: 'ERROR', resource, textPayload: 'down\n' },
      { insertId: 'a', timestamp: '2026-11-22T00:00:01Z', resource, jsonPayload: { message: '{"msg":"leads"}' } },
    ];
    const entries = await loggingOf(rest).entries({ project: 'p', ids: ['7'], since: 'x', limit: 2 });
    expect(entries.map(({ machineId, severity, text }) => [machineId, severity, text])).toEqual([
      ['7', 'DEFAULT', '{"msg":"leads"}'],
      ['7', 'ERROR', 'down'],
    ]);
    expect(await loggingOf(rest).entries({ project: 'p', ids: [], since: 'x', limit: 2 })).toEqual([]);
  });

  it("shows an entry of a machine's journal by its text", async () => {
    google.entries = [{ jsonPayload: { _BOOT_ID: '1', PRIORITY: '4', MESSAGE: 'tutti-boot: cannot pull the image' } }];
    const entries = await loggingOf(rest).entries({ project: 'p', ids: ['7'], since: 'x', limit: 2 });
    expect(entries.map(({ text }) => text)).toEqual(['tutti-boot: cannot pull the image']);
  });

  it('continues a search whose first page is empty', async () => {
    google.failures.push({ status: 200, body: { nextPageToken: 'more' } });
    google.entries = [{ insertId: 'a', textPayload: 'found' }];
    const entries = await loggingOf(rest).entries({ project: 'p', ids: ['7'], since: 'x', limit: 2 });
    expect(entries.map(({ text }) => text)).toEqual(['found']);
  });
});

describe('the facts about a project', () => {
  it('are its state, APIs, permissions and policies, or null without access', async () => {
    const facts = projectFactsOf(rest, token);
    google.enabled = ['compute.googleapis.com'];
    google.policies.set('iam.disableServiceAccountCreation', { rules: [{ enforce: true }] });
    expect(await facts.state('p')).toBe('ACTIVE');
    expect(await facts.billingEnabled('p')).toBe(true);
    expect(await facts.enabledServices('p', ['compute.googleapis.com', 'iam.googleapis.com'])).toEqual([
      'compute.googleapis.com',
    ]);
    const permissions = ['storage.buckets.create', 'storage.objects.create'];
    expect(await facts.grantedPermissions('p', permissions)).toEqual(['storage.buckets.create']);
    expect(await facts.policy('p', 'iam.disableServiceAccountCreation')).toEqual({ rules: [{ enforce: true }] });
    await expect(facts.policy('p', 'gcp.resourceLocations')).rejects.toMatchObject({
      explanation: 'orgpolicy.googleapis.com has not been used in this project before or it is disabled.',
    });
    expect(await facts.loginProblem()).toBeNull();
    const without = projectFactsOf(rest, () => Promise.reject(new Error('no credentials')));
    expect(await without.loginProblem()).toBe('no credentials');
  });
});

describe('Secret Manager', () => {
  const name = 'projects/p/secrets/tutti-dev-api-token';

  it('distinguishes an empty secret from a missing one, and adds versions', async () => {
    const secrets = secretsOf(rest);
    const failure = (await failed(secrets.hasVersion(name))) as GoogleFailure;
    expect([failure.status, failure.message]).toEqual([404, expect.stringContaining(`Secret [${name}] not found`)]);
    google.secrets.set(name, []);
    expect(await secrets.hasVersion(name)).toBe(false);
    expect(await secrets.addVersion(name, 'first, with ü')).toBe(`${name}/versions/1`);
    expect(await secrets.addVersion(name, 'second')).toBe(`${name}/versions/2`);
    expect(await secrets.hasVersion(name)).toBe(true);
    expect(google.secrets.get(name)).toEqual(['first, with ü', 'second']);
  });
});
