import { expect, it } from 'vitest';
import { forecastOf } from '../../../../node/src/load/generator/spare-needs.ts';
import { shortageWarning } from '../../../../node/src/load/generator/connection-needs.ts';
import type { Plan } from '../../../../node/src/load/plan/plan.ts';
import { aPlan, aStep } from './fixtures.ts';

const limits = { nodes: 2, generators: 4, perGenerator: 10_000, perMachine: 28_000 };
const scenarios = [{ name: 'visit', weight: 1, steps: [aStep({ thinkTime: { minMs: 5_000, maxMs: 5_000 } })] }];
const users = { load: { model: 'concurrent' }, workers: 100_000, scenarios } as const;
const branches = [0, 1, 2].map((step) => ({ type: 'step', step }) as const);
const flow = [{ type: 'parallel', group: 0, steps: branches }] as const;
const page = {
  ...users,
  workers: 40_000,
  scenarios: [{ name: 'page', weight: 1, steps: branches.map(() => aStep()), flow }],
};
const rate = { load: { model: 'rps', ratePerSecond: 2_000 }, durationMs: 300_000, connections: 'perRequest' } as const;
const either = [{ type: 'if', condition: 'a', steps: branches.slice(0, 1), else: branches.slice(1) }] as const;

it.each<[Partial<Plan>, RegExp]>([
  [users, /^$/],
  [{ ...users, connections: 'perUser' }, /50,000 connections.*instead of 12,500.*ulimit.*SOURCE_ADDRESSES/],
  [{ ...rate, baseUrl: 'https://shop.example' }, /1,000 connections a second.*466 a second.*SOURCE_ADDRESSES/],
  [{ ...rate, baseUrl: 'https://shop.example', durationMs: 20_000 }, /^$/],
  [rate, /^$/],
  [
    { ...rate, baseUrl: 'https://shop.example', scenarios: [{ ...page.scenarios[0]!, flow: either }] },
    /2,000 connections a second/,
  ],
  [page, /60,000 connections/],
  [
    { ...page, load: { model: 'concurrent', regions: [{ name: 'eu', weight: 1 }] } },
    /120,000 connections .* if it is alone/,
  ],
  [{ ...page, connections: 'perUser' }, /60,000 connections/],
  [{ ...page, connections: 'perUser', httpVersion: '2' }, /^$/],
])('warns of the limits that the share of this machine exceeds, and of no others (%#)', (plan, warning) => {
  expect(shortageWarning(aPlan(plan), limits) ?? '').toMatch(warning);
});

it('connections open ahead of a variable path only if it cannot name another host', () => {
  const client = { origin: (url: URL) => url.origin } as never;
  const risesOf = (step: ReturnType<typeof aStep>) => {
    const plan = aPlan({ baseUrl: 'https://shop.example', scenarios: [{ name: 'log', weight: 1, steps: [step] }] });
    return [...forecastOf(client, plan, () => [{ rise: 40, maxInFlight: 100 }])(3)!.rises];
  };
  expect(risesOf(aStep({ path: '${log.path}' }))).toEqual([]);
  expect(risesOf(aStep({ path: '${log.path}', rawPath: true }))).toEqual([['https://shop.example', 40]]);
});
