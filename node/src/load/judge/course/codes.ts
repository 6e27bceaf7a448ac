import type { FindingCodes } from '../../result/findings.ts';

const common = ['spoiledRequests', 'recoveredAtMs', 'occurrences', 'periodMs', 'firstFromMs', 'lastToMs'] as const;
const times = ['usualMs', 'slowMs'] as const;

/** What a target can be found to have done. */
export const courseCodes = {
  target_overloaded: {
    meaning: 'The target served fewer requests than the load asked for, and the others queued up.',
    figures: ['servedPerSecond', 'offeredPerSecond', 'slowMs', ...common],
  },
  target_saturated: {
    meaning: 'More users got no more responses, only slower ones.',
    figures: ['servedPerSecond', 'users', 'mostUsers', ...times, ...common],
  },
  target_capped: {
    meaning: 'The target served a fixed rate, and the other requests failed.',
    figures: ['servedPerSecond', 'offeredPerSecond', 'failedShare', 'status', ...common],
  },
  target_failing: {
    meaning: 'Far more requests failed than in the rest of the run.',
    figures: ['failedShare', 'status', ...common],
  },
  target_slowing: { meaning: 'The response times rose steadily.', figures: [...times, 'spoiledRequests'] },
  target_slow: {
    meaning: 'The target was much slower than in the rest of the run.',
    figures: [...times, ...common, 'stalls'],
  },
  target_slow_tail: {
    meaning: 'The slowest responses were much slower than in the rest of the run, though the median was not.',
    figures: ['percentile', ...times, ...common, 'stalls'],
  },
  target_slow_start: {
    meaning: 'The target was slow at first.',
    figures: [...times, 'spoiledRequests', 'recoveredAtMs'],
  },
} as const satisfies FindingCodes;

export type FindingCode = keyof typeof courseCodes;
/** A stall is an episode too, but no finding, because the headline tells it. */
export type CourseCode = FindingCode | 'target_stalled';
export type CourseFigures = Partial<
  Record<(typeof courseCodes)[FindingCode]['figures'][number] | 'longestWaitMs', number>
>;
