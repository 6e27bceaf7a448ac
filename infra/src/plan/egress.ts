import type { FlowNode, Plan, Step } from '../../../node/src/load/plan/plan.ts';
import { egressUsdPerGb } from './prices.ts';
import { bodyOf, requestOf } from '../../../node/src/load/plan/kinds/kinds.ts';

/** The traffic that a plan sends to its target. Google does not charge for responses. */
export interface Egress {
  /** Null if the plan sets no rate: with the model `concurrent`, the target determines it. */
  readonly requestsPerSecond: number | null;
  /** The average size of a request over all scenarios, including protocol overhead. */
  readonly bytesPerRequest: number;
  /** The total of the plan, in GB (10^9 bytes). */
  readonly gb: number | null;
  readonly usd: number | null;
  readonly usdPerHour: number | null;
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
  const isTls = plan.baseUrl.startsWith('https:');
  const common = plan.headers.reduce((sum, { name, value }) => sum + headerBytes(name, value), 0);
  const host = URL.parse(plan.baseUrl)?.host.length ?? 0;
  const weights = plan.scenarios.reduce((sum, { weight }) => sum + weight, 0);
  let requestsPerIteration = 0;
  let bytesPerIteration = 0;
  for (const { weight, steps, flow = [] } of plan.scenarios) {
    const rounds = new Map(roundsIn(flow, 1));
    for (const [index, step] of steps.entries()) {
      const requests = (weight / weights) * (rounds.get(index) ?? 1);
      requestsPerIteration += requests;
      bytesPerIteration += requests * onTheWire(stepBytes(step) + common + host, isTls);
    }
  }
  const bytesPerRequest = Math.round(bytesPerIteration / requestsPerIteration);
  if (plan.load.model !== 'rps')
    return { requestsPerSecond: null, bytesPerRequest, gb: null, usd: null, usdPerHour: null };
  const { ratePerSecond, iterations = Infinity } = plan.load;
  const secs = Math.min(plan.durationMs / 1000, iterations / ratePerSecond);
  const gbPerSecond = (ratePerSecond * bytesPerIteration) / 1e9;
  return {
    requestsPerSecond: ratePerSecond * requestsPerIteration,
    bytesPerRequest,
    gb: gbPerSecond * secs,
    usd: gbPerSecond * secs * egressUsdPerGb,
    usdPerHour: gbPerSecond * 3600 * egressUsdPerGb,
  };
}

/**
 * Returns a line such as "the plan sends about 1.2 GB (about 0.14 USD, about 0.86 USD an hour): 300 requests/s of about
 * 412 bytes".
 */
export function describeEgress({ bytesPerRequest, gb, requestsPerSecond, usd, usdPerHour }: Egress): string {
  if (gb === null || usd === null || usdPerHour === null || requestsPerSecond === null)
    return `the plan sets no rate, so its traffic cannot be estimated; each request has about ${bytesPerRequest} bytes`;
  const dollars = (sum: number): string => (sum < 0.01 ? 'less than 0.01 USD' : `about ${sum.toFixed(2)} USD`);
  const size = gb < 0.1 ? `${(gb * 1000).toFixed(1)} MB` : `${gb.toFixed(1)} GB`;
  return (
    `the plan sends about ${size} (${dollars(usd)}, ${dollars(usdPerHour)} an hour): ` +
    `${Math.round(requestsPerSecond)} requests/s of about ${bytesPerRequest} bytes`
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
