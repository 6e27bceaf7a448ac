import { describe, expect, it } from 'vitest';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { type MechanismCase, never, type Trouble } from '../mechanisms/case.ts';
import { reportOf, type Simulated, simulateCase } from '../mechanisms/run-seed.ts';
import { faultsOf, score } from '../mechanisms/score.ts';
import { liesIn } from './check.ts';

const calm: MechanismCase = {
  seed: 1,
  seconds: 40,
  shape: 'steady',
  rate: 20,
  users: null,
  maxInFlight: 5_000,
  thinkMs: 0,
  regions: ['near'],
  scenarios: [{ weight: 1, stepsMs: [50, 50] }],
  spread: 0.05,
  failedShare: 0,
  workers: never,
  order: 'fifo',
  timeoutMs: 55_000,
  timeoutStatus: null,
  cancels: false,
  troubles: [],
};
const [first, second] = ['s0/p0-0', 's0/p0-1'];
const during = (from: number, to: number) => ({ fromMs: from * 1_000, toMs: to * 1_000 });
const spell = during(10, 20);
const slow: Trouble = { kind: 'slow', factor: 10, ...spell };
const targets = {
  sound: [],
  slow: [slow],
  slowStep: [{ ...slow, step: second }],
  illBackend: [{ ...slow, backends: 5 }],
  down: [{ kind: 'down', ...spell }],
  dying: [slow, { kind: 'hang', ...during(38, 900) }],
  limping: [slow, { ...slow, factor: 3, step: second, ...during(20, 900) }],
  locked: [{ kind: 'hang', step: second, ...spell }],
  leaking: [{ kind: 'leak', factor: 10, ...during(0, 900) }],
  limited: [{ kind: 'rateLimit', perSecond: 10, step: second, ...during(0, 900) }],
  hotRow: [{ kind: 'pool', workers: 1, holdMs: 1_000 / 15, step: second, ...during(0, 900) }],
} satisfies Record<string, Trouble[]>;
type Target = keyof typeof targets;
type Said = Partial<RunReport>;

const known = new Map<Target, Simulated>();

/** Returns a run whose report says this instead of what the judges found. */
function runSaying(target: Target, said: Said): Simulated & { report: RunReport } {
  const simulated = known.get(target) ?? simulateCase({ ...calm, troubles: targets[target] });
  known.set(target, simulated);
  return { ...simulated, report: { ...reportOf(simulated), findings: [], stalls: [], ...said } };
}

const finding =
  (code: string, usual: Record<string, number>, place = {}) =>
  (figures = {}, more = {}): Said => ({
    findings: [
      {
        source: 'target',
        effect: 'note',
        code,
        subject: 'run',
        text: '',
        ...spell,
        ...place,
        figures: { ...usual, ...figures },
        ...more,
      },
    ],
  });
const throughout = { subject: `step:${second}`, ...during(0, 40) };
const wasSlow = finding('target_slow', { usualMs: 50, slowMs: 500 });
const tail = finding('target_slow_tail', { percentile: 95, usualMs: 54, slowMs: 510 });
const slowing = finding('target_slowing', { usualMs: 50, slowMs: 500 }, throughout);
const failing = finding('target_failing', { failedShare: 1, status: 502 });
const capped = finding('target_capped', { failedShare: 0.5, servedPerSecond: 10 }, throughout);
const overloaded = finding(
  'target_overloaded',
  { servedPerSecond: 15, offeredPerSecond: 20, slowMs: 13_000 },
  throughout,
);
const recovered = wasSlow({ recoveredAtMs: 20_000 });
const only = (step: string) => ({ subject: `step:${step}`, text: 'only in' });
const stalls = (...windows: (typeof spell)[]): Said => ({
  stalls: windows.map((each) => ({ ...each, longestWaitMs: 10_000 })),
});
const held = (ratePerSecond: number): Said => ({ held: { ratePerSecond, ...spell } });
const growth: Said = { held: { ratePerSecond: null, limit: { cause: 'growth', text: '' } } };

describe('the checker', () => {
  it.each<[Target, Said]>([
    ['slow', recovered],
    ['slowStep', wasSlow({}, only(second))],
    ['illBackend', tail()],
    ['leaking', slowing({}, { text: 'did not recover' })],
    ['down', failing()],
    ['limited', capped()],
    ['hotRow', { ...overloaded(), ...growth }],
    ['locked', stalls(spell)],
    ['sound', held(20)],
    ['dying', { ...recovered, stalls: [{ ...during(38, 70), longestWaitMs: 32_000 }] }],
  ])('accepts the truth about the target "%s"', (target, said) => {
    const { report, log } = runSaying(target, said);
    expect(liesIn(report, log)).toEqual([]);
  });

  it.each<[string, Target, Said]>([
    ['slowMs is 600', 'slow', wasSlow({ slowMs: 600 })],
    ['usualMs is 30', 'slow', wasSlow({ usualMs: 30 })],
    ['slowMs is 500', 'illBackend', wasSlow()],
    ['slowMs is 510', 'sound', tail()],
    ['nothing was wrong around', 'slow', wasSlow({}, during(5, 20))],
    ['at lastToMs', 'slow', wasSlow({ occurrences: 2, firstFromMs: 10_000, lastToMs: 35_000 })],
    ['well at the end', 'slow', wasSlow({}, { text: 'did not recover' })],
    ['not steady', 'slow', slowing({}, during(0, 20))],
    ['failedShare is 0.3', 'down', failing({ failedShare: 0.3 })],
    ['status 503', 'down', failing({ status: 503 })],
    ['servedPerSecond is 12', 'limited', capped({ servedPerSecond: 12 })],
    ['offeredPerSecond is 25', 'hotRow', overloaded({ offeredPerSecond: 25 })],
    ['slowMs is 20000', 'hotRow', overloaded({ slowMs: 20_000 })],
    ['no work piled up', 'limited', overloaded()],
    ['hung', 'slow', stalls(spell)],
    ['continues the stall', 'locked', stalls(during(10, 13), during(15, 20))],
    ['recovered of', 'dying', recovered],
    ['recovered of', 'limping', recovered],
    ['only of', 'slow', wasSlow({}, only(second))],
    ['only of', 'down', failing({}, only(first))],
    ['fell behind', 'hotRow', held(20)],
    ['failed in', 'limited', held(20)],
    ['the rate is 25', 'sound', held(25)],
    ['kept up', 'sound', growth],
  ])('objects "%s" to a lie about the target "%s"', (objection, target, said) => {
    const { report, log } = runSaying(target, said);
    expect(liesIn(report, log).join('\n')).toContain(objection);
  });

  it('does not reward silence', () => {
    const { report, log, run } = runSaying('slowStep', {});
    expect(faultsOf(score(report, log, run)).join()).toMatch(/worstTold.*recoveryTold.*stepNamed/);
  });
});
