// Every interval and timeout of the coordinator, with its reason.

/**
 * How often the controllers compare state and observations. This must be shorter than `goneAfterMs`, the shortest time
 * that they measure.
 */
export const reconcileIntervalMs = 50;

/**
 * How often the leader moves the horizon: often enough to keep it near its full length, and rarely enough to cost
 * almost nothing.
 */
export const horizonIntervalMs = 250;
const minHorizonMs = 1_500;
/** Leaves time for a second election after a split vote, and for the new leader's first commit. */
const electionsPerHorizon = 3;
/** Returns how far the horizon is ahead of the current run time. A shorter election does not interrupt the load. */
export const horizonLengthMs = (electionTimeoutMaxMs: number): number =>
  Math.max(minHorizonMs, electionsPerHorizon * electionTimeoutMaxMs);
/** Each move costs two messages for each node, so a large cluster moves a long horizon in fewer steps. */
export const minHorizonStepMs = (lengthMs: number, agents: number): number => (agents > 16 ? lengthMs / 10 : 0);

/** If a connection recovers sooner than this, waiting costs less than giving the stripes to others. */
export const goneAfterMs = 100;
/**
 * A node that joins or returns must first stay connected for this long, because each change of stripes resets the
 * pacing on every node.
 */
export const stableBeforeJoinMs = 1_000;
/** Older losses no longer lengthen that wait, or a node that fails now and then would drop out of a long run for good. */
export const lossCountsForMs = 30 * 60_000;
/**
 * For this long after its election, a leader gives no stripe to an agent that has none. The leader may not have heard
 * yet which of these agents are shutting down.
 */
export const firstJoinAfterMs = 500;
/** Closer to the end, a new node would contribute too little to be worth a change of stripes. */
export const minRemainingToJoinMs = 2_000;

/**
 * How long a new leader waits for missing members before it accepts a run without them. Nodes that start together
 * connect within a second or two, and one that is down must not delay a run for long.
 */
export const memberWaitMs = 5_000;

/** A plan is delivered once and retried up to three times. A failure that persists after that is probably permanent. */
export const maxPrepareAttempts = 4;
/**
 * How long a node may be disconnected before the run starts without it. Waiting costs nothing at that point, and a node
 * that is left out misses the first stripes.
 */
export const deadBeforeStartMs = 1_000;

const minStartLeadMs = 500;
const maxStartLeadMs = 5_000;
/**
 * Committing the command and telling the followers take one round trip each, or two each if a follower needs a second
 * append.
 */
const startLeadRoundTrips = 4;
/**
 * Returns how far ahead to schedule the start. By then, every node must have applied the command and told its
 * generators.
 */
export const startLeadMs = (slowestRoundTripMs: number): number =>
  Math.min(maxStartLeadMs, minStartLeadMs + startLeadRoundTrips * slowestRoundTripMs);

/** The time between two interval batches. All nodes' intervals for one second then fit into one or two batches. */
export const batchIntervalMs = 200;
/** The longest pause between two commands of a batch on a free path. Heartbeats and the horizon go in between. */
export const commandGapMs = 20;
/** Lets a small cluster catch up quickly after an election. */
const minBatchLimit = 64;
/**
 * Returns the most intervals in one batch. Five batches a second, each with room for one interval of every agent, carry
 * five times as many intervals as the agents send. A larger command would block the log when a cluster catches up after
 * an election.
 */
export const maxIntervalsPerBatch = (agents: number): number => Math.max(minBatchLimit, agents);
/** How many uncounted intervals of an agent the leader keeps. The agent keeps any others and sends them again. */
export const maxCollectedPerAgent = 64;
/**
 * How many bytes of uncounted intervals the leader keeps. 300 nodes with a typical plan send 2.5 MB a second; a plan
 * with hundreds of steps produces fifty times as much, which the leader may not be able to merge in time.
 */
export const maxCollectedBytes = 256 * 1024 * 1024;

/**
 * How many points a run's time series may have: one for each second of two days. The series are copied with each batch
 * of intervals, and are part of every snapshot.
 */
export const maxSteps = 2 * 86_400;

/** Agents report every second, so after five seconds of silence, an agent's last interval is no longer expected. */
export const silentAfterMs = 5_000;
/**
 * How long a run waits for the last iterations of an agent that is connected but reports nothing. This is longer than
 * the ten seconds for which a hanging generator can delay its node's intervals.
 */
export const stuckAfterMs = 20_000;
/**
 * Generators report their last interval as soon as the deadline passes. The run finishes at the latest this long after
 * the deadline, or after the end was ordered if that was later, even if an agent still sends intervals.
 */
export const finishAfterDeadlineMs = 15_000;

/** How long a leader looks for a node that knows when the run began. Longer than any election or reconnection. */
export const runTimeWaitMs = 10_000;

/** Users that move stop waiting for a node that has been gone for this long. It is less than the shortest horizon. */
export const unreachableAfterMs = 1_000;
