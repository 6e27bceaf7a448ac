import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { TuttiError } from '../../../../node/src/lib/errors.ts';
import { gcsSource, objectsBeside } from '../../../../node/src/server/plan-source/gcs.ts';
import type { PlanSource, SourcedPlan } from '../../../../node/src/server/plan-source/source.ts';
import { FakeGoogle } from '../../integrations/google/storage/fake-google.ts';
import { ManualClock } from '../../../support/manual-clock.ts';

const signal = new AbortController().signal;
const patient = { timeout: 10_000, interval: 5 };

describe('a plan in Cloud Storage', () => {
  let google: FakeGoogle;
  let clock: ManualClock;
  let end: () => void;

  beforeEach(async () => {
    google = await FakeGoogle.start();
    clock = new ManualClock();
    end = () => undefined;
  });
  afterEach(async () => {
    end();
    await google.stop();
  });

  const source = (object = 'plan.yaml', pollMs: number | null = 10_000): PlanSource =>
    gcsSource({ address: { ...google.address, object }, pollMs, clock, random: () => 0 });
  const untilRequested = (count: number): Promise<void> =>
    vi.waitFor(() => expect(google.requests).toHaveLength(count), patient);

  it('is the same submission while it has the same generation, whatever its text', async () => {
    const idOf = async (generation: number, text: string, object?: string): Promise<string> => {
      google.onRequest = (request) => request.give(generation, text);
      return (await source(object).fetch(signal, null)).submissionId;
    };
    expect(await idOf(7, 'a')).toBe('gs://plans/plan.yaml#7');
    expect(await idOf(7, 'a')).toBe('gs://plans/plan.yaml#7');
    expect(await idOf(8, 'a')).toBe('gs://plans/plan.yaml#8');
    expect(await idOf(7, 'a', 'other.yaml')).toBe('gs://plans/other.yaml#7');
  });

  it('comes with files from objects beside its own, and waits a little for one that is missing', async () => {
    google.onRequest = (request) =>
      request.path.endsWith(encodeURIComponent('team/data/users.csv'))
        ? request.give(7, 'id\n7\n')
        : request.answer(404);
    const readFile = objectsBeside({ ...google.address, object: 'team/plan.yaml' }, { clock, random: () => 0 });
    expect((await readFile('./data/users.csv', signal))?.toString()).toBe('id\n7\n');
    const answers: unknown[] = [];
    void readFile('users.csv', signal).then((answer) => answers.push(answer));
    await vi.waitFor(() => {
      clock.advance(500);
      expect(answers).toEqual([null]);
    }, patient);
    expect(google.requests.length).toBeGreaterThan(2);
  });

  it('is not watched unless the settings ask for it', () => {
    expect(source('plan.yaml', null).watch).toBe(null);
  });

  it('is polled from the known generation, and reported when that changes', async () => {
    const reported: string[] = [];
    const failed: TuttiError[] = [];
    const onPlan = ({ submissionId }: SourcedPlan): void => void reported.push(submissionId);
    google.onRequest = (request) => request.answer(304);
    end = source().watch!('gs://plans/plan.yaml#7+again', { onPlan, onFailure: (error) => failed.push(error) });
    await untilRequested(1);
    expect(google.requests[0]!.query.get('ifGenerationNotMatch')).toBe('7');
    google.onRequest = (request) => request.give(8, 'b');
    await nextQuestion(2);
    await vi.waitFor(() => expect(reported).toEqual(['gs://plans/plan.yaml#8']), patient);
    google.onRequest = (request) => request.answer(304);
    await nextQuestion(3);
    expect(google.requests[2]!.query.get('ifGenerationNotMatch')).toBe('8');
    expect([reported, failed]).toEqual([['gs://plans/plan.yaml#8'], []]);
  });

  it('is reported again after a failure is over, so that the failure no longer shows', async () => {
    const reported: string[] = [];
    const failed: string[] = [];
    google.onRequest = (request) => request.answer(403);
    end = source().watch!('gs://plans/plan.yaml#7', {
      onPlan: ({ submissionId }) => reported.push(submissionId),
      onFailure: ({ code }) => failed.push(code),
    });
    await vi.waitFor(() => expect(failed).toEqual(['GCS_FAILED']), patient);
    google.onRequest = (request) => request.give(7, 'a');
    await nextQuestion(2);
    await vi.waitFor(() => expect(reported).toEqual(['gs://plans/plan.yaml#7']), patient);
    expect(google.requests[1]!.query.has('ifGenerationNotMatch')).toBe(false);
  });

  it('in another object than the last one is read from the beginning', async () => {
    google.onRequest = (request) => request.give(7, 'a');
    const reported: string[] = [];
    end = source('b').watch!('gs://plans/plan.yaml#7', {
      onPlan: ({ submissionId }) => reported.push(submissionId),
      onFailure: () => undefined,
    });
    await vi.waitFor(() => expect(reported).toEqual(['gs://plans/b#7']), patient);
    expect(google.requests[0]!.query.has('ifGenerationNotMatch')).toBe(false);
  });

  it('is not requested after the end of the watch', async () => {
    const reported: string[] = [];
    const request = new Promise<(typeof google.requests)[number]>((resolve) => (google.onRequest = resolve));
    const stop = source().watch!(null, {
      onPlan: ({ text }) => reported.push(text),
      onFailure: ({ message }) => reported.push(message),
    });
    const { socket } = await request;
    const closed = new Promise((resolve) => socket.on('close', resolve));
    stop();
    await closed;
    clock.advance(60_000);
    expect([google.requests.length, reported]).toEqual([1, []]);
  });

  /**
   * Lets time pass until there were this many requests. After the last answer the next request is due in ten seconds.
   */
  async function nextQuestion(count: number): Promise<void> {
    await vi.waitFor(() => {
      if (google.requests.length < count) clock.advance(10_000);
      expect(google.requests).toHaveLength(count);
    }, patient);
  }
});
