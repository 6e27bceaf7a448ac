import {
  bodyOf,
  type FlowNode,
  iterationFlowOf,
  meanPacingMs,
  peakOf,
  type Plan,
  rateOf,
  requestOf,
  type Scenario,
  type Schedule,
  schedulesOf,
  type Step,
} from '../../../node/src/load/plans.ts';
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
}

/** The request bytes that do not depend on the plan: request line, Host and the two headers that every request has. */
const fixedBytes = ' HTTP/1.1\r\n'.length + 'Host: \r\n\r\n'.length + 'content-length: 12345\r\n'.length + 40;
/** The headers of IPv4 and TCP with timestamps, per packet. */
const packetHeaderBytes = 52;
const packetPayloadBytes = 1448;
/** Packets that acknowledge a typical response of a few packets. */
const responseAcks = 2;
/** Header, content type and tag of a TLS 1.3 record. */
const tlsBytes = 22;

/**
 * Estimates the traffic of a plan, assuming that every iteration completes all steps, and all rounds of its loops, on
 * persistent connections. Failed iterations send less. New connections send more, one to two kilobytes each with TLS.
 * Pure.
 */
export function egressOf(plan: Plan): Egress {
  const loads = schedulesOf(plan).map((schedule) => trafficOf(plan, schedule));
  if (loads.every(({ perSecond }) => perSecond === null)) {
    const bytesPerRequest = meanSizeOf(sumOf(loads.map(({ ofIteration }) => ofIteration)));
    return { requestsPerSecond: null, bytesPerRequest, gb: null, usd: null, usdPerHour: null };
  }
  const peak = (key: keyof Traffic): number =>
    peakOf(loads.map((each) => ({ ...each, amount: (each.perSecond ?? 0) * each.ofIteration[key] })));
  const total = sumOf(loads.flatMap((each) => each.total ?? []));
  const gb = total.bytes / 1e9;
  return {
    requestsPerSecond: peak('requests'),
    bytesPerRequest: meanSizeOf(total),
    gb,
    usd: gb * egressUsdPerGb,
    usdPerHour: (peak('bytes') / 1e9) * 3600 * egressUsdPerGb,
    ...(loads.some((each) => each.total === null) && { isPartial: true }),
  };
}

type Traffic = Readonly<Record<'requests' | 'bytes', number>>;

const meanSizeOf = ({ requests, bytes }: Traffic): number => Math.round(bytes / (requests || 1));
const times = (factor: number, { requests, bytes }: Traffic): Traffic => ({
  requests: factor * requests,
  bytes: factor * bytes,
});
const sumOf = (all: readonly Traffic[]): Traffic => ({
  requests: all.reduce((sum, { requests }) => sum + requests, 0),
  bytes: all.reduce((sum, { bytes }) => sum + bytes, 0),
});

/** A figure is null if the target determines it. */
interface LoadTraffic extends Pick<Schedule, 'startMs' | 'endMs'> {
  readonly ofIteration: Traffic;
  readonly perSecond: number | null;
  readonly total: Traffic | null;
}

function trafficOf(plan: Plan, schedule: Schedule): LoadTraffic {
  const { isClosed, load, workers, startMs, endMs } = schedule;
  const scenarios = schedule.scenarios.map((at) => plan.scenarios[at]!);
  const weights = scenarios.reduce((sum, { weight }) => sum + weight, 0);
  const ofIteration = sumOf(
    scenarios.map((each) => times(each.weight / weights, sentBy(plan, each, iterationFlowOf(each)))),
  );
  const ofUser = sumOf(scenarios.map((each) => sentBy(plan, each, [...(each.onStart ?? []), ...(each.onStop ?? [])])));
  const pacingMs = meanPacingMs(schedule);
  const perSecond = rateOf(schedule) ?? (pacingMs > 0 ? (workers! * 1000) / pacingMs : null);
  // Under a rate, assume that an iteration keeps its user for a second.
  const users = isClosed ? workers! : Math.ceil(perSecond!);
  const inTime = Math.max(isClosed ? users : 0, ((perSecond ?? Infinity) * (endMs - startMs)) / 1000);
  const iterations = Math.min(inTime, load.iterations ?? Infinity);
  const total =
    iterations === Infinity
      ? null
      : sumOf([times(iterations, ofIteration), times(Math.min(users, iterations), ofUser)]);
  return { startMs, endMs, ofIteration, perSecond, total };
}

function sentBy({ baseUrl, headers }: Plan, { steps }: Scenario, flow: readonly FlowNode[]): Traffic {
  const common = headers.reduce((sum, { name, value }) => sum + headerBytes(name, value), 0);
  const host = URL.parse(baseUrl)?.host.length ?? 0;
  const bytesOf = (step: Step): number => onTheWire(stepBytes(step) + common + host, baseUrl.startsWith('https:'));
  return sumOf(roundsIn(flow, 1).map(([at, rounds]) => times(rounds, { requests: 1, bytes: bytesOf(steps[at]!) })));
}

/**
 * Returns a line such as "the plan sends about 1.2 GB (about 0.14 USD, about 0.86 USD an hour): 300 requests/s of about
 * 412 bytes".
 */
export function describeEgress({ bytesPerRequest, gb, isPartial, requestsPerSecond, usd, usdPerHour }: Egress): string {
  if (gb === null || usd === null || usdPerHour === null || requestsPerSecond === null)
    return `the plan sets no rate, so its traffic cannot be estimated; each request has about ${bytesPerRequest} bytes`;
  const dollars = (sum: number): string => (sum < 0.01 ? 'less than 0.01 USD' : `about ${sum.toFixed(2)} USD`);
  const size = gb < 0.1 ? `${(gb * 1000).toFixed(1)} MB` : `${gb.toFixed(1)} GB`;
  return (
    `the plan sends about ${size} (${dollars(usd)}, ${dollars(usdPerHour)} an hour): ` +
    `${Math.round(requestsPerSecond)} requests/s of about ${bytesPerRequest} bytes` +
    (isPartial ? '; users without a fixed pacing add traffic that cannot be estimated' : '')
  );
}

/** Lists how often each step runs at most in one iteration. */
function roundsIn(flow: readonly FlowNode[], rounds: number): readonly (readonly [step: number, rounds: number])[] {
  return flow.flatMap((node) => {
    const inner = 'steps' in node ? [...node.steps, ...(node.type === 'if' ? node.else : [])] : [];
    const own = 'step' in node ? [[node.step, rounds] as const] : [];
    return [...own, ...roundsIn(inner, 'max' in node ? rounds * node.max : rounds)];
  });
}

function onTheWire(bytes: number, isTls: boolean): number {
  const sent = bytes + (isTls ? tlsBytes : 0);
  return sent + (Math.ceil(sent / packetPayloadBytes) + responseAcks) * packetHeaderBytes;
}

function stepBytes(step: Step): number {
  const { method = '', path = '', queryParams = [], headers = [] } = requestOf(step) ?? {};
  const { body, bodyBytes } = bodyOf(step);
  const query = queryParams.reduce((sum, { name, value }) => sum + name.length + value.length + 2, 0);
  const own = headers.reduce((sum, { name, value }) => sum + headerBytes(name, value), 0);
  const content = bodyBytes ?? (body === null ? 0 : new TextEncoder().encode(body).length);
  return method.length + 1 + path.length + query + own + content + fixedBytes;
}

const headerBytes = (name: string, value: string): number => name.length + value.length + 4;
