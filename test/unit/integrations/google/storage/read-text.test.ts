import { once } from 'node:events';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { systemClock } from '../../../../../node/src/lib/clock.ts';
import type { ObjectAddress, StoredText } from '../../../../../node/src/integrations/google/storage/read-object.ts';
import { readText } from '../../../../../node/src/integrations/google/storage/read-text.ts';
import { type ReceivedRequest, FakeGoogle } from './fake-google.ts';
import { HastyClock } from './hasty-clock.ts';
import { errorWith } from '../../../../support/error-with.ts';

describe('an object in Cloud Storage', () => {
  let google: FakeGoogle;
  let clock: HastyClock;

  beforeEach(async () => {
    google = await FakeGoogle.start();
    clock = new HastyClock();
  });
  afterEach(async () => {
    vi.restoreAllMocks();
    await google.stop();
  });

  const read = (
    known: string | null = null,
    { random = () => 0, signal = new AbortController().signal, ...address }: Partial<ReadOptions> = {},
  ): Promise<StoredText | null> => readText({ ...google.address, ...address }, known, { clock, random, signal });
  interface ReadOptions extends ObjectAddress {
    random: () => number;
    signal: AbortSignal;
  }

  it('is read with its generation in one request, without a token if none should be sent', async () => {
    google.onRequest = (request) => request.give(17, 'version: "1.0" # ü');
    const object = 'a team/plan?#.yaml';
    expect(await read(null, { object })).toEqual({ generation: '17', text: 'version: "1.0" # ü' });
    const [{ path, query, authorization }] = google.requests as [ReceivedRequest];
    expect(path).toBe('/storage/v1/b/plans/o/a%20team%2Fplan%3F%23.yaml');
    expect([...query]).toEqual([['alt', 'media']]);
    expect(authorization).toBe(undefined);
  });

  it('that still has the known generation is not read again, even from an emulator that ignores conditions', async () => {
    google.onRequest = (request) => request.answer(304);
    expect(await read('17')).toBe(null);
    expect(google.requests[0]!.query.get('ifGenerationNotMatch')).toBe('17');
    google.onRequest = (request) => request.give(17, 'the same');
    expect(await read('17')).toBe(null);
    google.onRequest = (request) => request.give(18, 'another');
    expect(await read('17')).toEqual({ generation: '18', text: 'another' });
  });

  it.each([
    ['is missing, as while an upload replaces it', (request: ReceivedRequest) => request.answer(404, 'No such object')],
    ['cannot be had for too many requests', (request: ReceivedRequest) => request.answer(429)],
    ['meets an error of the server', (request: ReceivedRequest) => request.answer(503)],
    ['meets a connection that ends', (request: ReceivedRequest) => request.hangUp()],
  ])('that is %s is read a moment later', async (_what, fail) => {
    google.onRequest = (request) => (google.requests.length < 4 ? fail(request) : request.give(1, 'plan'));
    expect(await read()).toMatchObject({ text: 'plan' });
    expect(google.requests).toHaveLength(4);
    expect(clock.pausesMs).toEqual([200, 400, 800]);
  });

  it('is requested again after pauses, up to half of which is jitter', async () => {
    google.onRequest = (request) => (google.requests.length < 3 ? request.answer(500) : request.give(1, 'plan'));
    await read(null, { random: () => 0.5 });
    expect(clock.pausesMs).toEqual([150, 300]);
  });

  it('that stays missing is reported within seconds, with the command that creates it', async () => {
    google.onRequest = (request) => request.answer(404, 'No such object: plans/plan.yaml');
    await expect(read()).rejects.toMatchObject(
      errorWith(
        'SOURCE_FAILED',
        /^gs:\/\/plans\/plan.yaml .*gcloud storage cp config.yaml gs:\/\/plans\/plan.yaml \(No such object/,
      ),
    );
    expect(clock.nowMs()).toBeGreaterThan(1_000);
    expect(clock.nowMs()).toBeLessThanOrEqual(3_000);
  });

  it('that keeps failing with server errors is reported with the last of them', async () => {
    google.onRequest = (request) => request.answer(503, '{"error":{"code":503,"message":"Backend Error"}}');
    await expect(read()).rejects.toMatchObject(
      errorWith('GCS_FAILED', /^gs:\/\/plans\/plan.yaml: .*503 \(Backend Error\)$/),
    );
    expect(clock.nowMs()).toBeGreaterThan(2_000);
    expect(clock.nowMs()).toBeLessThanOrEqual(5_000);
  });

  it('that gets no answer is reported before `tutti reload` stops waiting', async () => {
    const limitsMs: number[] = [];
    vi.spyOn(systemClock, 'nowMs').mockReturnValue(0);
    vi.spyOn(systemClock, 'at').mockImplementation((ms, expire) => {
      limitsMs.push(ms);
      clock.skip(ms);
      setImmediate(expire);
      return () => undefined;
    });
    await expect(read()).rejects.toMatchObject(errorWith('GCS_FAILED', 'no response within 4 s'));
    expect(limitsMs[0]).toBe(4_000);
    expect(clock.nowMs()).toBeLessThanOrEqual(5_000);
  });

  it.each([
    [403, 'does not have storage.objects.get access', /403.*does not have storage.*roles\/storage\.objectViewer/],
    [401, 'Anonymous caller', /401.*Anonymous caller.*gcloud auth application-default login/],
    [400, 'Invalid', /400 \(Invalid\)/],
    [304, '', /304/],
  ])('that is answered with %i is requested once, and the error names the remedy', async (status, body, reason) => {
    google.onRequest = (request) => request.answer(status, body);
    await expect(read()).rejects.toMatchObject(errorWith('GCS_FAILED', reason));
    expect(google.requests).toHaveLength(1);
  });

  it('may be as large as a plan, and no larger', async () => {
    google.onRequest = (request) => request.give(1, 'x'.repeat(1_000));
    expect((await read())?.text).toHaveLength(1_000);
    google.onRequest = (request) => request.give(1, 'x'.repeat(1_001));
    await expect(read()).rejects.toMatchObject(errorWith('SOURCE_FAILED', '1000 bytes'));
  });

  it('must be text and come from Cloud Storage', async () => {
    google.onRequest = (request) => request.give(1, Buffer.from([0xff]));
    await expect(read()).rejects.toMatchObject(errorWith('SOURCE_FAILED', 'UTF-8'));
    google.onRequest = (request) => request.answer(200, 'a page');
    await expect(read()).rejects.toThrow(/is this Cloud Storage/);
  });

  it('is not waited for forever: a request that hangs is closed', async () => {
    const timers = vi.spyOn(systemClock, 'at').mockReturnValue(() => undefined).mock.calls;
    const hung = Promise.withResolvers<ReceivedRequest>();
    google.onRequest = (request) => {
      if (google.requests.length > 1) return request.give(1, 'plan');
      hung.resolve(request);
    };
    const reading = read();
    const closed = once((await hung.promise).socket, 'close');
    timers[0]![1]();
    expect(await reading).toMatchObject({ text: 'plan' });
    expect(timers[0]![0] - systemClock.nowMs()).toBeLessThanOrEqual(5_000);
    await closed;
  });

  it('is given up at once when the caller stops waiting', async () => {
    const over = new AbortController();
    const isAsked = new Promise<ReceivedRequest>((resolve) => (google.onRequest = resolve));
    const reading = read(null, { signal: over.signal });
    const closed = once((await isAsked).socket, 'close');
    over.abort();
    await expect(reading).rejects.toMatchObject({ code: 'GCS_FAILED' });
    await closed;
    expect(google.requests).toHaveLength(1);
  });
});
