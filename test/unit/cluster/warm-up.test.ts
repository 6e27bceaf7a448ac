import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import type { Clock } from '../../../node/src/lib/clock.ts';
import { parsePlan } from '../../../node/src/load/plan/parse.ts';
import type { Plan } from '../../../node/src/load/plan/plan.ts';
import { warmUpIntervals } from '../../../node/src/cluster/warm-up.ts';
import { Script } from './state/reducer/script.ts';

/** Returns a clock that advances by this much whenever it is read. */
function advancingClock(stepMs: number): Clock {
  let nowMs = 0;
  return { nowMs: () => (nowMs += stepMs), at: () => () => undefined };
}

function planOf(text: string): Plan {
  const parsed = parsePlan(text);
  if (!parsed.ok) throw new Error(JSON.stringify(parsed.problems));
  return parsed.plan;
}

const manySteps = Array.from({ length: 100 }, (_, step) => `      - request: { method: GET, path: /${step} }`);
const closed = `version: "1.0"
config: { baseUrl: "http://127.0.0.1:17400", duration: 10s, workers: 5 }
load: { model: concurrent }
scenarios:
  - name: many
    steps:
${manySteps.join('\n')}
`;

describe('warmUpIntervals', () => {
  it.each([
    ['an open load model', readFileSync('examples/checkout.yaml', 'utf8')],
    ['a closed load model with many steps', closed],
  ])('counts ten intervals for %s', async (_name, text) => {
    expect(await warmUpIntervals(planOf(text), advancingClock(0))).toBe(10);
  });

  it('takes the plan of a run whose load has changed, as a node that joins it does', async () => {
    const script = Script.running();
    script.extend(2_000.25);
    const terms = { ratePerSecond: 15, workers: null, durationMs: 1_000 };
    script.do({ kind: 'changeLoad', runId: 'run-1', submissionId: 'x', source: null, planHash: 'y', terms });
    expect(script.run.plan).toMatchObject({ durationMs: 2_000.25, load: { changes: [{}] } });
    expect(await warmUpIntervals(script.run.plan, advancingClock(0))).toBe(10);
  });

  it('ends after 300 ms at the latest', async () => {
    expect(await warmUpIntervals(planOf(closed), advancingClock(100))).toBe(1);
    expect(await warmUpIntervals(planOf(closed), advancingClock(400))).toBe(0);
  });

  it('lets the event loop run between its steps', async () => {
    let turns = 0;
    let isOver = false;
    const count = (): void => {
      turns++;
      if (!isOver) setImmediate(count);
    };
    count();
    await warmUpIntervals(planOf(closed), advancingClock(0));
    isOver = true;
    expect(turns).toBeGreaterThanOrEqual(30);
  });
});
