import { once } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { GoogleFailure } from '../../../../../node/src/integrations/google/failure.ts';
import { loadStorageClient } from '../../../../../node/src/integrations/google/storage/client.ts';
import { readObject } from '../../../../../node/src/integrations/google/storage/read-object.ts';
import { writeNewObject } from '../../../../../node/src/integrations/google/storage/write-object.ts';
import { systemClock } from '../../../../../node/src/lib/clock.ts';
import { FakeGoogle, type ReceivedRequest } from './fake-google.ts';

let google: FakeGoogle;
/** Ends the time limit of the first request. */
let expire: () => void;

beforeEach(async () => {
  google = await FakeGoogle.start();
  vi.spyOn(systemClock, 'nowMs').mockReturnValue(0);
  const timers = vi.spyOn(systemClock, 'at').mockReturnValue(() => undefined).mock.calls;
  expire = () => timers[0]![1]();
});
afterEach(async () => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
  await google.stop();
});

const { signal } = new AbortController();
const read = (): Promise<unknown> => readObject(google.address, null, signal);
const write = (): Promise<unknown> =>
  writeNewObject(
    google.address.client,
    { bucket: 'results', object: 'run-1.json', content: '{}', contentType: 'application/json' },
    signal,
  );
const failureOf = async (asked: Promise<unknown>): Promise<GoogleFailure> => {
  const thrown = await asked.then(
    (answer) => expect.fail(`resolved with ${JSON.stringify(answer)}`),
    (error: unknown) => error,
  );
  expect(thrown).toBeInstanceOf(GoogleFailure);
  return thrown as GoogleFailure;
};

describe.each([
  ['a read from', read, 4_000],
  ['a write to', write, 30_000],
])('%s a Cloud Storage', (_what, ask, limitMs) => {
  it.each([
    ['does not answer', () => undefined],
    ['stops in the middle of its answer', (request: ReceivedRequest) => request.begin('{"gen')],
  ])('that %s ends with the time limit, and with its connection', async (_how, act) => {
    const received = new Promise<ReceivedRequest>((resolve) => (google.onRequest = resolve));
    const asked = failureOf(ask());
    const request = await received;
    act(request);
    const closed = once(request.socket, 'close');
    expire();
    const { kind, message } = await asked;
    expect([kind, message]).toEqual([
      'transient',
      expect.stringMatching(`^gs://.*: no response within ${limitMs / 1000} s`),
    ]);
    await closed;
  });

  it('that hangs up in the middle of its answer may succeed later', async () => {
    google.onRequest = (request) => {
      request.begin('{"gen');
      setImmediate(() => request.hangUp());
    };
    const { kind, message } = await failureOf(ask());
    expect([kind, message]).toEqual(['transient', expect.stringContaining('ECONNRESET')]);
  });

  it('that is another server fails with a question', async () => {
    google.onRequest = (request) => request.answer(200, '<h1>Welcome</h1>');
    const { kind, message } = await failureOf(ask());
    expect([kind, message]).toEqual(['permanent', expect.stringContaining('is this Cloud Storage?')]);
  });

  it('that redirects is not followed, because the token is not for others', async () => {
    google.onRequest = (request) => request.redirect(`http://${google.host}/elsewhere`);
    expect((await failureOf(ask())).message).toContain('redirect');
    expect(google.requests).toHaveLength(1);
  });

  it('is not sent through a proxy that Node.js does not use', async () => {
    vi.stubEnv('HTTPS_PROXY', 'http://127.0.0.1:1');
    google.onRequest = (request) => request.answer(503);
    expect((await failureOf(ask())).message).toContain('503');
  });
});

it('an object that is too large is refused before its end, and its connection closed', async () => {
  const received = new Promise<ReceivedRequest>((resolve) => (google.onRequest = resolve));
  const asked = failureOf(read());
  const request = await received;
  const closed = once(request.socket, 'close');
  request.begin('x'.repeat(google.address.maxBytes + 1));
  expect(await asked).toMatchObject({ code: 'SOURCE_FAILED', kind: 'permanent' });
  await closed;
  // The end of the time limit must not meet what is left of the request.
  expire();
  await nextTurn();
});

it('credentials that take too long are reported with the remedy, and nothing is sent', async () => {
  const credentials = (): Promise<Headers> => new Promise(() => undefined);
  const client = await loadStorageClient({ ...google.access, credentials });
  const asked = failureOf(readObject({ ...google.address, client }, null, signal));
  expire();
  const { kind, message } = await asked;
  expect([kind, message]).toEqual([
    'transient',
    expect.stringMatching(/^timed out looking for Google credentials; .*gcloud/),
  ]);
  expect(google.requests).toEqual([]);
});
