import { peakOf } from '../../../node/src/load/plan/estimates.ts';
import type { Plan } from '../../../node/src/load/plan/plan.ts';
import { type Traffic, trafficOf } from '../../../node/src/load/traffic.ts';
import { egressUsdPerGb } from './prices.ts';

/** The traffic that a plan sends to its target. Google does not charge for responses. */
export interface Egress {
  /** At the peak. Null if the plan sets no rate: for users without a pacing, the target determines it. */
  readonly requestsPerSecond: number | null;
  /** The average size of a request over all scenarios, including protocol overhead. */
  readonly bytesPerRequest: number;
  /** The total of the plan, in GB (10^9 bytes). */
  readonly gb: number | null;
  readonly usd: number | null;
  readonly usdPerHour: number | null;
  /** The figures leave out users whose number of iterations the target determines. */
  readonly isPartial?: true;
  /** What the estimate had to assume or leave out, in words. */
  readonly caveats?: readonly string[];
}

/** The headers of IPv4 and TCP with timestamps. */
const packetHeaderBytes = 52;

const billedBytes = ({ bytes, packets }: Traffic): number => bytes + packets * packetHeaderBytes;
const meanSizeOf = (traffic: Traffic): number => Math.round(billedBytes(traffic) / (traffic.requests || 1));

/** Estimates the traffic of a plan and its price, assuming that every step succeeds at its first attempt. Pure. */
export function egressOf(plan: Plan): Egress {
  const { loads, total, ofIterations, isUpperBound, hasAssumedValues, assumedResources } = trafficOf(plan);
  const caveats = [
    ...(isUpperBound ? ['conditions, loops or caches may lower this'] : []),
    ...(hasAssumedValues ? ['the size of some values is a guess'] : []),
    ...(assumedResources === undefined ? [] : [`each page is assumed to fetch ${assumedResources} resources`]),
    ...(plan.code === undefined ? [] : ["traffic from the plan's code is not included"]),
    ...(plan.standby === undefined ? [] : ['standby load is not included, and continues until you stop it']),
  ];
  if (loads.every(({ perSecond }) => perSecond === null)) {
    const bytesPerRequest = meanSizeOf(ofIterations);
    return { requestsPerSecond: null, bytesPerRequest, gb: null, usd: null, usdPerHour: null, caveats };
  }
  const peak = (amountOf: (traffic: Traffic) => number): number =>
    peakOf(loads.map((each) => ({ ...each, amount: (each.perSecond ?? 0) * amountOf(each.ofIteration) })));
  const gb = billedBytes(total) / 1e9;
  return {
    requestsPerSecond: peak(({ requests }) => requests),
    bytesPerRequest: meanSizeOf(total),
    gb,
    usd: gb * egressUsdPerGb,
    usdPerHour: (peak(billedBytes) / 1e9) * 3600 * egressUsdPerGb,
    ...(loads.some((each) => each.total === null) && { isPartial: true }),
    caveats,
  };
}

/**
 * Returns a line such as "the plan sends about 1.2 GB (about 0.14 USD, about 0.86 USD an hour): 300 requests/s of about
 * 412 bytes".
 */
export function describeEgress(egress: Egress): string {
  const { bytesPerRequest, caveats = [], gb, isPartial, requestsPerSecond, usd, usdPerHour } = egress;
  if (gb === null || usd === null || usdPerHour === null || requestsPerSecond === null)
    return `the plan sets no rate, so its traffic cannot be estimated; each request has about ${bytesPerRequest} bytes`;
  const dollars = (sum: number): string => (sum < 0.01 ? 'less than 0.01 USD' : `about ${sum.toFixed(2)} USD`);
  const size = gb < 0.1 ? `${(gb * 1000).toFixed(1)} MB` : `${gb.toFixed(1)} GB`;
  return (
    `the plan sends about ${size} (${dollars(usd)}, ${dollars(usdPerHour)} an hour): ` +
    `${Math.round(requestsPerSecond)} requests/s of about ${bytesPerRequest} bytes` +
    caveats.map((caveat) => `; ${caveat}`).join('') +
    (isPartial ? '; users without a fixed pacing add traffic that cannot be estimated' : '')
  );
}
