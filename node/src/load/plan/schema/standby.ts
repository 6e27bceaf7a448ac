import * as z from 'zod';
import { planLimits } from '../limits.ts';
import { wholeNumber } from './fields.ts';

export const standbySchema = z
  .strictObject({
    rps: z
      .number()
      .min(0)
      .max(planLimits.ratePerSecond)
      .meta({
        title: `a number from 0 to ${planLimits.ratePerSecond}`,
        description: 'GET requests to `baseUrl` per second, across the cluster. With 0, the nodes are idle.',
      })
      .default(0),
    workers: wholeNumber('Maximum requests in flight, across the cluster.', {
      min: 1,
      max: planLimits.workers,
    }).default(2),
  })
  .meta({
    title: 'a mapping',
    description: 'The load of a cluster from the end of the run to the next plan.',
    mask: 'prose',
  });
