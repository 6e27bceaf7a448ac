// The types of a result follow from its schema. They are exported as types only, so that generators and the live page
// do not load zod.
export type { Bins, Percentiles, Rank } from './values.ts';
export type * from './metric-shapes.ts';
export type * from './node-shapes.ts';
export type * from './request-shapes.ts';
export type * from './response-shapes.ts';
export type * from './result-shape.ts';
export type { DataUse } from './sent-shapes.ts';
export type * from './split-shapes.ts';
export type * from './timeline-shapes.ts';
export type * from './verdict-shapes.ts';

/** Returns the shortest response time in a bin of `Bins`. The previous bin ends there. */
export const binStartMs = (bin: number): number => 2 ** (bin / 4) / 1_000;

/** The `address` of a `ResponseBin` that stands for all addresses to which redirects have led too seldom to be named. */
export const otherAddresses = '*';
