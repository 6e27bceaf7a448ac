import fc from 'fast-check';
import { buildLoads } from '../../../../node/src/load/plan/build/build-load.ts';
import type { LineCurve, Load, Plan } from '../../../../node/src/load/plan/plan.ts';

export type Rate = Extract<Load, { model: 'rps' }> & { readonly curve?: LineCurve };
type Input = Parameters<typeof buildLoads>[0];
type Written = NonNullable<Input['load']>;

export interface Stage {
  readonly target: number;
  readonly duration: number;
}

const dayRatios = {
  morningRampRatio: 0.2,
  peakSustainRatio: 0.1,
  midDeclineRatio: 0.2,
  midSustainRatio: 0.1,
  eveningDeclineRatio: 0.2,
};

/** The load of a plan with these fields, which lasts a minute unless its stages say otherwise. */
export function loadOf(load: Written): Pick<Plan, 'durationMs' | 'workers' | 'load'> {
  const isStages = 'stages' in load && load.stages !== undefined;
  return buildLoads(
    { config: isStages ? {} : { duration: 60_000 }, load, scenarios: [{}] } as Input,
    () => ({}),
    new Map(),
  );
}

export const rateOf = (load: Written): Rate => {
  const built = loadOf(load).load;
  if (built.model !== 'rps') throw new Error('not a rate');
  return built as Rate;
};

export const rateStages = (stages: Stage[], start?: number): Rate =>
  rateOf({ model: 'rps', stages, ...(start !== undefined && { start }) });

export const day = (min: number, mid: number, max: number, cycleDuration: number): Rate =>
  rateOf({ ...dayRatios, model: 'dailytraffic', min, mid, max, cycleDuration });

const values = fc.oneof(
  fc.constant(0),
  fc.integer({ min: 1, max: 300 }),
  fc.double({ min: 0.01, max: 300, noNaN: true }),
);
const lengths = fc.oneof(fc.constant(0), fc.integer({ min: 1, max: 20_000 }));

/** Rates that grow, fall, jump, stay at 0 for a while, end at 0, or repeat. */
export const curvedRates: fc.Arbitrary<Rate> = fc
  .oneof(
    fc
      .tuple(fc.array(fc.record({ target: values, duration: lengths }), { minLength: 1, maxLength: 8 }), values)
      .map(([stages, start]) => rateStages(stages, start)),
    fc
      .tuple(values, values, fc.integer({ min: 1, max: 60_000 }))
      .map(([min, max, rampDuration]) => rateOf({ model: 'ramp', min, max, rampDuration })),
    fc
      .tuple(values, values, values, fc.integer({ min: 1_000, max: 60_000 }))
      .map(([min, mid, max, cycleMs]) => day(min, mid, max, cycleMs)),
  )
  .filter(
    ({ ratePerSecond, curve }) => ratePerSecond > 0 && curve!.points.at(-1)!.total + curve!.points.at(-1)!.value > 0,
  );
