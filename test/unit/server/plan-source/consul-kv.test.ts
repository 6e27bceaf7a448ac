import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { TuttiError } from '../../../../node/src/lib/errors.ts';
import { silentLog } from '../../../../node/src/lib/log.ts';
import { consulKvSource, keysBeside } from '../../../../node/src/server/plan-source/consul-kv.ts';
import type { PlanSource, SourcedPlan } from '../../../../node/src/server/plan-source/source.ts';
import { FakeConsul, kvBody } from '../../integrations/consul/fake-consul.ts';
import { ManualClock } from '../../../support/manual-clock.ts';
import { errorWith } from '../../../support/error-with.ts';

const signal = new AbortController().signal;

describe('a plan in Consul’s KV', () => {
  let consul: FakeConsul;
  let end: () => void;

  beforeEach(async () => {
    consul = await FakeConsul.start();
    clock = new ManualClock();
    end = () => undefined;
  });
  afterEach(async () => {
    end();
    await consul.stop();
  });

  let clock: ManualClock;
  const source = (key = 'loadtest/config', token: string | null = null): PlanSource =>
    consulKvSource({
      consul: { ...consul.address, token },
      key,
      isWatched: true,
      clock,
      random: () => 0,
      log: silentLog,
    });

  it('is read as text, with the token and a consistent read', async () => {
    consul.onRequest = (request) => request.answer(200, 7, kvBody('version: "1.0" # ü', 7));
    const { text } = await source('team a/plan?', 'a-token').fetch(signal, null);
    expect(text).toBe('version: "1.0" # ü');
    const [{ path, query, token }] = consul.requests as [FakeConsul['requests'][number]];
    expect([path, query.has('consistent'), token]).toEqual(['/v1/kv/team%20a/plan%3F', true, 'a-token']);
  });

  it('comes with files from keys beside its own, whatever they contain', async () => {
    const bytes = Buffer.from([0xff, 0xfe, 0]);
    consul.onRequest = (request) =>
      request.path === '/v1/kv/team%20a/data/users.csv'
        ? request.answer(200, 7, JSON.stringify([{ ModifyIndex: 7, Value: bytes.toString('base64') }]))
        : request.answer(404, 7, '');
    const readFile = keysBeside({ consul: consul.address, key: 'team a/plan.yaml' });
    expect(await readFile('./data/users.csv', signal)).toEqual(bytes);
    expect(await readFile('users.csv', signal)).toBe(null);
  });

  async function submissionOf(text: string, index: number, since: string | null = null, key?: string): Promise<string> {
    consul.onRequest = (request) => request.answer(200, 99, kvBody(text, index));
    return (await source(key).fetch(signal, since)).submissionId;
  }

  it('is another submission with another text, index or key', async () => {
    const first = await submissionOf('a', 7);
    expect(await submissionOf('a', 7)).toBe(first);
    const others = [await submissionOf('a', 8), await submissionOf('b', 7), await submissionOf('a', 7, null, 'other')];
    expect(new Set([first, ...others]).size).toBe(4);
  });

  it('stays the same submission when its key is locked, unlocked or gets other flags, which change the index', async () => {
    const a = await submissionOf('a', 7);
    expect(await submissionOf('a', 8, a)).toBe(a);
    const b = await submissionOf('b', 9, a);
    const again = await submissionOf('a', 10, b);
    expect(new Set([a, b, again]).size).toBe(3);
  });

  it('that is missing is reported with the command that creates it', async () => {
    consul.onRequest = (request) => request.answer(404, 5, '');
    await expect(source('my/key').fetch(signal, null)).rejects.toMatchObject(
      errorWith('SOURCE_FAILED', 'consul kv put my/key @config.yaml'),
    );
  });

  it.each([
    [
      'a refusal, which comes with the reason and a remedy',
      403,
      'Permission denied',
      /403: Permission denied.*CONSUL_HTTP_TOKEN/,
    ],
    ['text that is not UTF-8', 200, '[{"ModifyIndex":1,"Value":"/w=="}]', /UTF-8/],
    ['another page', 200, '[]', /HTTP API/],
  ])('is not read from %s', async (_what, status, body, reason) => {
    consul.onRequest = (request) => request.answer(status, 5, body);
    await expect(source().fetch(signal, null)).rejects.toMatchObject(errorWith('CONSUL_FAILED', reason));
  });

  it('is not read beyond the size limit', async () => {
    consul.onRequest = (request) => request.answer(200, 5, ' '.repeat(5 * 1024 * 1024));
    await expect(source().fetch(signal, null)).rejects.toThrow('4194304 bytes');
  });

  it('is watched from the known submission, which is not reported again', async () => {
    consul.onRequest = (request) => request.answer(200, 7, kvBody('a', 7));
    const known = await source().fetch(signal, null);
    const reported: SourcedPlan[] = [];
    const failed: TuttiError[] = [];
    consul.onRequest = () => undefined;
    end = source().watch!(known.submissionId, {
      onPlan: (plan) => reported.push(plan),
      onFailure: (e) => failed.push(e),
    });
    await vi.waitFor(() => expect(consul.requests).toHaveLength(2), { timeout: 10_000, interval: 5 });
    expect(consul.requests[1]!.query.get('index')).toBe('7');
    consul.requests[1]!.answer(200, 8, kvBody('b', 8));
    await vi.waitFor(() => expect(reported.map(({ text }) => text)).toEqual(['b']), { timeout: 10_000, interval: 5 });
    // A lock changes the index alone.
    clock.advance(1_000);
    await vi.waitFor(() => expect(consul.requests).toHaveLength(3), { timeout: 10_000, interval: 5 });
    consul.requests[2]!.answer(200, 9, kvBody('b', 9));
    await vi.waitFor(() => expect(reported).toHaveLength(2), { timeout: 10_000, interval: 5 });
    expect(reported[1]!.submissionId).toBe(reported[0]!.submissionId);
    expect(failed).toEqual([]);
  });

  it('under another key is watched from the beginning, and a deleted key is a failure', async () => {
    const failed: TuttiError[] = [];
    end = source('b').watch!('consul-kv:a@7:x', { onPlan: () => undefined, onFailure: (error) => failed.push(error) });
    await vi.waitFor(() => expect(consul.requests).toHaveLength(1), { timeout: 10_000, interval: 5 });
    expect(consul.requests[0]!.query.get('index')).toBe('0');
    consul.requests[0]!.answer(404, 9, '');
    await vi.waitFor(() => expect(failed.map(({ code }) => code)).toEqual(['SOURCE_FAILED']), { timeout: 10_000 });
  });
});
