/** Finds what happened to the target over time, and offers the sums with which its timelines are read. */

export { backlogsIn, risesOf } from './backlogs.ts';
export { buildCourse, withCourse } from './build-course.ts';
export { during, medianOf, rateOf, secondsIn, secondsOf, stretchesOf, timeOf, within } from './division.ts';
export type { Course, Doubt, Subject } from './episode.ts';
export { examine } from './find-episodes.ts';
export { mayIdle, workOf } from './open-work.ts';
export { placeAmong } from './order.ts';
export { minProxyTimeoutUs, type Point, type Points, responsesOf } from './points.ts';
