import * as z from 'zod';
import { planLimits } from '../limits.ts';
import { duration, wholeNumber } from './fields.ts';
import { thinkTime } from './step.ts';

const stage = z
  .strictObject({
    target: amount('The rate or the number of users at the end of the stage, across the cluster.'),
    duration: duration('How long the load takes to reach the target, in a straight line. With 0, it jumps.', {
      minMs: 0,
      maxMs: planLimits.durationMs,
    }),
  })
  .meta({ title: 'a mapping with target and duration', description: 'One part of a load that changes over time.' });

const stages = z.array(stage).min(1).max(planLimits.itemsPerList);

const iterations = z
  .union([z.int().min(1).max(planLimits.iterations), z.literal('rows')])
  .meta({
    title: `a whole number from 1 to ${planLimits.iterations}, or rows`,
    description:
      'Ends the load after this many iterations across the cluster, or after one for each row of the data. `duration` is then an optional cap.',
  })
  .optional();

const anyLoad = {
  afterScenario: z
    .string()
    .min(1)
    .meta({
      title: 'the name of a scenario',
      description: "Starts this load when that scenario's load has ended on all nodes, including its last iterations.",
    })
    .optional(),
  after: duration('When the load begins, counted from the start of the run, or from the end of `afterScenario`.', {
    minMs: 0,
    maxMs: planLimits.durationMs,
  }).optional(),
  duration: duration('How long the load lasts, counted from its start.', {
    minMs: 1,
    maxMs: planLimits.durationMs,
  }).optional(),
  regions: z
    .record(
      z.string(),
      z
        .number()
        .min(0)
        .max(planLimits.weight)
        .meta({
          title: `a number from 0 to ${planLimits.weight}`,
          description: 'The weight of the region. 0 turns it off.',
        }),
    )
    .meta({
      title: 'a mapping of regions to weights',
      description: 'Divides the load among regions. Only the nodes of a region send its part.',
      takesVariable: true,
    })
    .optional(),
};

const workers = { min: 1, max: planLimits.workers };

const anyRate = {
  arrivals: z
    .enum(['even', 'random'])
    .meta({
      title: 'one of even, random',
      description:
        'How iterations are spaced. `even` (the default): at equal distances. `random`: independently, like real users, and with the same pattern in every run.',
    })
    .optional(),
  maxInFlight: wholeNumber(
    'Maximum iterations in flight, across the cluster (default: five times the peak rate, at least 100, plus room for the pauses).',
    workers,
  ).optional(),
  ...anyLoad,
};

export const loadSchema = z
  .discriminatedUnion('model', [
    z
      .strictObject({
        model: z.literal('concurrent'),
        users: wholeNumber('The number of virtual users, across the cluster (default 10). 0 turns the load off.', {
          ...workers,
          min: 0,
        }).optional(),
        stages: stages
          .meta({
            title: 'a list of stages',
            description: 'Instead of `users`: the number of users over time.',
            takesVariable: true,
          })
          .optional(),
        start: amount('The number of users at which the first stage begins (default 1).').optional(),
        iterations,
        iterationsPerUser: wholeNumber('Instead of `iterations`: how many iterations each user runs.', {
          min: 1,
          max: planLimits.iterations,
        }).optional(),
        pacing: thinkTime
          .meta({
            ...thinkTime.meta(),
            description:
              "The time from the start of a user's iteration to the start of its next one. Written like `thinkTime`.",
          })
          .optional(),
        ...anyLoad,
      })
      .meta({ description: 'Each virtual user starts its next iteration when the previous one ends.' }),
    z
      .strictObject({
        model: z.literal('rps'),
        target: z
          .number()
          .min(0)
          .max(planLimits.ratePerSecond)
          .meta({
            title: `0, or a number from ${planLimits.ratePerSecondMin} to ${planLimits.ratePerSecond}`,
            description: 'The rate in iterations a second, unless there are `stages`. 0 turns the load off.',
          })
          .optional(),
        stages: stages
          .meta({
            title: 'a list of stages',
            description: 'Instead of `target`: the rate over time.',
            takesVariable: true,
          })
          .optional(),
        start: amount('The rate at which the first stage begins (default 0).').optional(),
        iterations,
        ...anyRate,
      })
      .meta({
        description:
          'Iterations start at a rate per second, across the cluster. Despite its name, `rps` counts iterations, not requests.',
      }),
    z
      .strictObject({
        model: z.literal('ramp'),
        min: amount('The rate at the start, and again after `rampDuration`.'),
        max: amount('The highest rate.'),
        rampDuration: duration('A third of it for the way up, a third at `max`, and a third for the way down.', {
          minMs: 1,
          maxMs: planLimits.durationMs,
        }),
        ...anyRate,
      })
      .meta({ description: 'Like `rps`, with a rate that grows, stays and falls once.' }),
    z
      .strictObject({
        model: z.literal('dailytraffic'),
        min: amount('The rate at night, which is the rest of the cycle.'),
        mid: amount('The rate in the afternoon.'),
        max: amount('The rate at the peak.'),
        cycleDuration: duration('The length of a day. The days repeat until the end of the run.', {
          minMs: 1000,
          maxMs: planLimits.durationMs,
        }),
        morningRampRatio: ratio('on the way from `min` to `max`', 0.2),
        peakSustainRatio: ratio('at `max`', 0.1),
        midDeclineRatio: ratio('on the way from `max` to `mid`', 0.2),
        midSustainRatio: ratio('at `mid`', 0.1),
        eveningDeclineRatio: ratio('on the way from `mid` to `min`', 0.2),
        ...anyRate,
      })
      .meta({ description: 'Like `rps`, with a rate that follows the hours of a day.' }),
    z
      .strictObject({
        model: z.literal('timestamps'),
        times: z.string().meta({
          title: 'a set and its column, such as log.time',
          description: 'The time of each row, in ascending order: seconds, a Unix time, or ISO 8601.',
        }),
        speed: z
          .number()
          .min(planLimits.speedMin)
          .max(planLimits.speed)
          .meta({
            title: `a number from ${planLimits.speedMin} to ${planLimits.speed}`,
            description: 'With 3, the rows come at three times their rate, in a third of their time.',
          })
          .default(1),
        ...anyRate,
      })
      .meta({ description: 'Starts one iteration for each row of a data set, in the second of its timestamp.' }),
  ])
  .meta({ title: 'a mapping with a model', description: 'How iterations are started.', mask: 'prose' });

function amount(description: string): z.ZodNumber {
  const title = `a number from 0 to ${planLimits.ratePerSecond}`;
  return z.number().min(0).max(planLimits.ratePerSecond).meta({ title, description });
}

function ratio(where: string, share: number): z.ZodDefault<z.ZodNumber> {
  const texts = { title: 'a number from 0 to 1', description: `Share of the cycle ${where}.` };
  return z.number().min(0).max(1).meta(texts).default(share);
}
