/** Estimating what a plan sends, without sending anything. */

export { trafficOf } from './generator/traffic/plan-traffic.ts';
export type { Traffic } from './generator/traffic/traffic.ts';
