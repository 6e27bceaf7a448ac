import { type Container, leastMemoryBytes } from '../../lib/process/container.ts';
import { formatCount, formatCounted } from '../../lib/text/format-number.ts';
import type { EncodedInterval } from '../measure/measurements.ts';
import type { Plan } from '../plan/plan.ts';
import { schedulesOf } from '../plan/schedules.ts';

/** A user with one plain HTTP connection. TLS and WebSockets take several times as much. */
const leastBytesPerUser = 8 * 1024;

/** Returns the least memory that a node with these generators needs, if so many nodes share the plan's users. */
export function neededMemoryBytes(generators: number, plan?: Plan, nodes = 1): number {
  // Loads may follow each other, so only the largest counts.
  const users = (plan ? schedulesOf(plan) : []).map(({ isClosed, workers }) => (isClosed ? (workers ?? 0) : 0));
  const ownUsers = Math.ceil(Math.max(0, ...users) / nodes);
  return leastMemoryBytes.node + generators * leastMemoryBytes.generator + ownUsers * leastBytesPerUser;
}

/** Says why a run would pass a node's memory limit, and what to do. Returns null if it may fit. */
export function memoryProblem(limitBytes: number, generators: number, plan?: Plan, nodes = 1): string | null {
  const neededBytes = neededMemoryBytes(generators, plan, nodes);
  if (neededBytes <= limitBytes) return null;
  const inMib = (bytes: number): string => `${formatCount(Math.ceil(bytes / 1024 / 1024))} MiB`;
  const otherRemedy = plan ? ', or add nodes' : generators > 1 ? ', or lower GENERATORS' : '';
  return (
    `the container's memory limit is ${inMib(limitBytes)}, but a node with ${formatCounted(generators, 'generator')} ` +
    `needs at least ${inMib(neededBytes)} for ${plan ? 'its share of the users' : 'a run'}: raise the limit${otherRemedy}`
  );
}

/** Returns a function that adds to each interval of a node how long its container was throttled since the last one. */
export function throttlingMeter(container: Container): (interval: EncodedInterval) => EncodedInterval {
  // The first interval only sets the baseline, because the start of the generators takes all the time that it can get.
  let beforeMs = Infinity;
  return (interval) => {
    const totalMs = container.throttledMs();
    const throttledMs = Math.round(totalMs - beforeMs);
    beforeMs = totalMs;
    if (throttledMs <= 0 || interval.usage === undefined) return interval;
    const cpuLimitMillicores = Math.round(container.cores * 1_000);
    return { ...interval, usage: { ...interval.usage, throttledMs, cpuLimitMillicores } };
  };
}
