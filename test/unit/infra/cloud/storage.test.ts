import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { GoogleFailure } from '../../../../node/src/integrations/google/failure.ts';
import { type Storage, storageOf } from '../../../../infra/src/google/storage.ts';
import { FakeGoogleCloud } from '../../../support/cloud/fake-google-cloud.ts';
import type { ApiOptions } from '../../../../infra/src/google/requests.ts';

const credentials = (): Promise<Headers> => Promise.resolve(new Headers({ authorization: 'Bearer secret' }));
const open = (endpoint: string, options: Partial<ApiOptions> = {}): Storage =>
  storageOf({ endpoint: new URL(endpoint), credentials, signal: new AbortController().signal, ...options });
const failed = async (asked: Promise<unknown>): Promise<Error> =>
  asked.then(
    (answer) => expect.fail(`resolved with ${JSON.stringify(answer)}`),
    (thrown: unknown) => thrown as Error,
  );

describe('Cloud Storage', () => {
  let google: FakeGoogleCloud;
  let storage: Storage;
  beforeEach(async () => {
    google = await FakeGoogleCloud.start();
    storage = open(google.environment['GOOGLE_STORAGE_CUSTOM_ENDPOINT']!);
  });
  afterEach(async () => {
    vi.unstubAllEnvs();
    await google.stop();
  });

  it('lists all pages sorted by name, reads objects, and writes new generations', async () => {
    google.put('b', 'two', '22');
    google.put('b', 'one', '1');
    google.put('other', 'x', '');
    expect((await storage.list('b')).map(({ name, bytes }) => [name, bytes])).toEqual([
      ['one', 1],
      ['two', 2],
    ]);
    const written = await storage.write('b', 'a folder/plan.yaml', 'größe', 'application/yaml');
    expect(written).toMatchObject({ name: 'a folder/plan.yaml', bytes: 7 });
    expect(google.objects.get('b/a folder/plan.yaml')?.type).toBe('application/yaml');
    expect(await storage.read('b', 'a folder/plan.yaml')).toBe('größe');
    expect(await storage.stat('b', 'a folder/plan.yaml')).toEqual(written);
    expect(await storage.stat('b', 'none')).toBeNull();
  });

  it('uploads a file, also after a temporary error, and deletes a bucket with its objects', async () => {
    google.failures.push({ status: 503, body: {} });
    await storage.writeFile('b', 'data/users.csv', 'examples/data/users.csv');
    expect(await storage.read('b', 'data/users.csv')).toBe(readFileSync('examples/data/users.csv', 'utf8'));
    await storage.removeBucket('b');
    expect([google.objects.size, google.asked.at(-1)]).toEqual([0, 'DELETE /storage/v1/b/b']);
  });

  it('deletes only the objects with a prefix', async () => {
    for (const name of ['a/1', 'a/2', 'ab']) await storage.write('b', name, 'text', 'text/plain', '0');
    await storage.removeAll('b', 'a/');
    expect([...google.objects.keys()]).toEqual(['b/ab']);
  });

  it('gets no token over an unencrypted connection', async () => {
    await storage.list('b');
    expect(google.headers[0]!.authorization).toBeUndefined();
  });

  it('is the one of the endpoint, whatever emulator other programs use', async () => {
    vi.stubEnv('STORAGE_EMULATOR_HOST', 'http://127.0.0.1:1');
    google.put('b', 'one', '1');
    expect(await storage.read('b', 'one')).toBe('1');
    expect(await storage.stat('b', 'one')).toMatchObject({ bytes: 1 });
  });

  it('is asked again after a temporary error, unless the request changes something', async () => {
    google.failures.push({ status: 503, body: 'later' }, { status: 429, body: {} });
    expect(await storage.list('b')).toEqual([]);
    expect(google.asked).toHaveLength(3);
    google.failures.push({ status: 503, body: 'later' });
    expect((await failed(storage.write('b', 'o', 'text', 'text/plain'))).message).toBe(
      'gs://b/o: Google responded with 503 (later)',
    );
    expect(google.objects.size).toBe(0);
  });

  it.each([
    ['read', (one: Storage) => one.read('b', 'o')],
    ['list', (one: Storage) => one.list('b')],
    ['write', (one: Storage) => one.write('b', 'o', 'text', 'text/plain')],
  ])('reports the refusal of a %s with the message of Google and the remedy', async (_what, ask) => {
    const error = { message: 'Required permission', details: [{ reason: 'IAM_PERMISSION_DENIED' }] };
    google.failures.push({ status: 403, body: { error } });
    const failure = (await failed(ask(storage))) as GoogleFailure;
    expect(failure.message).toMatch(
      /^gs:\/\/b\S*: access denied \(403\) \(Required permission\); .*tutti cloud doctor/,
    );
    expect([failure.status, failure.reason, google.asked.length]).toEqual([403, 'IAM_PERMISSION_DENIED', 1]);
    google.failures.push({ status: 401, body: 'who?' });
    expect((await failed(ask(storage))).message).toContain('gcloud auth application-default login');
  });
});

describe('a Cloud Storage that misbehaves', () => {
  let server: Server;
  let paths: string[];
  let act: (response: ServerResponse) => void;
  beforeEach(async () => {
    paths = [];
    server = createServer((request, response) => {
      paths.push(request.url!);
      request.resume().on('end', () => act(response));
    });
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
  });
  afterEach(async () => {
    server.closeAllConnections();
    server.close();
    await once(server, 'close');
  });
  const at = (path = '/storage/v1/', options?: Partial<ApiOptions>): Storage =>
    open(`http://127.0.0.1:${(server.address() as AddressInfo).port}${path}`, options);

  it('and answers with something else is no empty bucket', async () => {
    const answers = [
      ['text/html', '<h1>Welcome</h1>'],
      ['application/json', '{"items": ['],
      ['application/octet-stream', 'items'],
      ['application/json', '"items"'],
    ] as const;
    act = (response) => {
      const [type, body] = answers[paths.length - 1]!;
      response.writeHead(200, { 'content-type': type }).end(body);
    };
    const failure = await failed(at().list('b'));
    expect(failure).toBeInstanceOf(GoogleFailure);
    expect(failure.message).toMatch(/^127\.0\.0\.1:\d+: the response is not JSON/);
    expect(paths).toHaveLength(answers.length);
  });

  it.each([
    ['nothing', () => undefined],
    [
      'half an object',
      (response: ServerResponse) => void response.writeHead(200, { 'content-length': 9 }).write('half'),
    ],
  ])('and answers with %s is given up after the time limit, and its connection closed', async (_what, answer) => {
    const closed = new Promise((resolve) => {
      act = (response) => {
        response.on('close', resolve);
        answer(response);
      };
    });
    const interrupted = new AbortController();
    const asked = failed(at('/storage/v1/', { timeoutMs: 50, signal: interrupted.signal }).read('b', 'o'));
    await closed;
    interrupted.abort(new Error('interrupted'));
    expect((await asked).message).toMatch(/interrupted|abort/);
  });

  it('and hangs during a write is reported by its host', async () => {
    act = () => undefined;
    const failure = await failed(at('/storage/v1/', { timeoutMs: 50 }).write('b', 'o', 'text', 'text/plain'));
    expect(failure).toBeInstanceOf(GoogleFailure);
    expect(failure.message).toMatch(/ at 127\.0\.0\.1:\d+: no response within 0\.05 s; check the network connection$/);
  });

  it('and hangs up is reported with the reason', async () => {
    act = (response) => void response.destroy();
    expect((await failed(at().write('b', 'o', 'text', 'text/plain'))).message).toMatch(
      /: ECONNRESET; check the network connection$/,
    );
  });

  it('may have another path, which a private endpoint chooses', async () => {
    act = (response) => void response.writeHead(200, { 'content-type': 'application/json' }).end('{"generation":"1"}');
    await at('/gcs/v9/').stat('b', 'o');
    await at('/gcs/v9/').write('b', 'o', 'text', 'text/plain');
    expect(paths).toEqual([
      expect.stringMatching(/^\/gcs\/v9\/b\/b\/o\/o(\?|$)/),
      expect.stringMatching(/^\/upload\/gcs\/v9\/b\/b\/o\?/),
    ]);
  });
});
