import { expect, it } from 'vitest';
import { seededRandom, type Random } from '../../../../../../node/src/load/generator/scenario/values/random.ts';
import { extraCount } from '../../../../../../node/src/load/measure/extras.ts';
import { get, runFlow } from './run-flow.ts';

/** Steps, and how many requests they send if all succeed. */
interface Part {
  readonly steps: readonly object[];
  readonly requests: number;
}

function randomFlow(random: Random): Part {
  const below = (limit: number): number => Math.floor(random() * limit);
  let names = 0;
  const one = (step: object, requests: number): Part => ({ steps: [step], requests });
  const list = (depth: number): Part => {
    const parts = Array.from({ length: 1 + below(3) }, () => part(depth));
    return {
      steps: parts.flatMap(({ steps }) => steps),
      requests: parts.reduce((sum, each) => sum + each.requests, 0),
    };
  };
  const part = (depth: number): Part => {
    const kind = below(depth === 0 ? 5 : 11);
    const count = 1 + below(3);
    const name = `n${names++}`;
    if (kind === 0) return one({ set: { [name]: '${randomInt(1, 9)}' } }, 0);
    if (kind === 1) return one(get('/', { thinkTime: '5ms' }), 1);
    if (kind === 2) return one(get('/', { onFailure: 'continue' }), 1);
    if (kind === 3) return one(get('/', { repeat: { times: count, every: '2ms' } }), count);
    if (kind === 4) return one(get('/', { repeat: { until: 'response.status == 200', max: count } }), 1);
    const { steps, requests } = list(depth - 1);
    if (kind === 5) return one({ name, steps }, requests);
    if (kind === 6) return one({ parallel: [...steps, get('/')] }, requests + 1);
    if (kind === 7) return one({ repeat: { times: count }, steps }, count * requests);
    if (kind === 8)
      return one({ forEach: { in: '[1, 2]', as: name, max: count }, steps }, Math.min(2, count) * requests);
    if (kind === 9) return one({ repeat: { until: 'iteration >= 0', max: count }, steps }, requests);
    const other = list(depth - 1);
    return one({ if: `${count} > 1`, steps, else: other.steps }, count > 1 ? requests : other.requests);
  };
  const { steps, requests } = list(3);
  return { steps: [...steps, get('/')], requests: requests + 1 };
}

const troubles = [{ status: 500 }, { status: 503 }, { status: 404 }, { ms: 60_000 }];

it.each(Array.from({ length: 30 }, (_, seed) => seed))(
  'the random plan %i ends, and its accounting adds up',
  (seed) => {
    const random = seededRandom(seed);
    const { steps, requests } = randomFlow(random);
    const scenario = { config: { timeout: '20ms', retryCount: seed % 3, retryDelay: '3ms' }, steps };
    const healthy = runFlow(scenario, () => ({ ms: 1 }));
    expect([healthy.paths.length, healthy.total('answered')]).toEqual([requests, 1]);

    const closed = { config: { workers: 2, duration: '1s' }, load: { model: 'concurrent' } };
    let failures = 0;
    const run = runFlow(
      scenario,
      () => (random() < 0.15 ? { ms: 15, ...troubles[failures++ % troubles.length] } : { ms: 15 }),
      seed % 2 === 0 ? closed : { load: { model: 'rps', target: 8 } },
    );
    const { books, totals } = run.report();
    expect(books).toMatchObject({ balanced: true, unanswered: 0, fired: books.answered + books.failed });
    expect(totals).toMatchObject({
      requests: run.paths.length,
      iterations: books.fired,
      failedIterations: books.failed,
    });
    expect(run.steps.failedIterationsUs?.count ?? 0).toBe(books.failed);
    expect([...run.steps.errors.values()].reduce((sum, count) => sum + count, 0)).toBe(run.steps.failed);
    expect(run.steps.failed).toBeLessThanOrEqual(failures);
    expect(run.steps.failed).toBeGreaterThanOrEqual(books.failed + extraCount(run.steps, 'retries'));
  },
);
