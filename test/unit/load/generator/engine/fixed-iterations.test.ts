import { expect, it } from 'vitest';
import { drawScenario } from '../../../../../node/src/load/schedule/choose-scenario.ts';
import { rowChoosers } from '../../../../../node/src/load/schedule/compat/earlier-rows.ts';
import { planOf } from '../../plan/a-plan.ts';

it('iterations that are dealt again, and so start out of order, use each unique row once', () => {
  const steps = [{ request: { method: 'GET', path: '/' } }];
  const rows = Array.from({ length: 60 }, (_, code) => ({ code }));
  const plan = planOf(
    JSON.stringify({
      version: '1.0',
      config: { baseUrl: 'http://shop.example' },
      load: { model: 'concurrent', iterations: 60 },
      scenarios: [
        { name: 'browse', steps },
        { name: 'redeem', steps, dataFile: { rows, strategy: 'unique' } },
      ],
    }),
  );
  const chooser = rowChoosers(plan, 1)[1]!;
  const shuffled = rows.map(({ code }) => (code * 37) % 60).filter((number) => drawScenario(plan, 1, number) === 1);
  const used = shuffled.map((iteration) => chooser.choose({ iteration, user: 0 }, 0)!);
  expect(used.sort((a, b) => a - b)).toEqual([...shuffled.keys()]);
});
