import type { Features } from '../../result/schema/report.ts';
import type { ExtrasReader, StepWords } from './kind.ts';
import { requestWords } from './request.ts';

const counters = [
  // The events, lines or messages of streamed responses.
  'events',
  // The events that no inner step read before newer events replaced them.
  'eventsDropped',
] as const;
const times = [
  // From the planned start of the request to the first event of its stream.
  'firstEvent',
  // The wait times of streams that timed out, or were cut off by the end of the run, before their first event.
  'noFirstEvent',
  'eventGap',
] as const;

function features({ count, percentiles }: ExtrasReader<(typeof counters)[number], (typeof times)[number]>): Features {
  const events = count('events');
  const firstEvent = percentiles('firstEvent', 'noFirstEvent');
  if (events + firstEvent.count === 0) return {};
  const eventGap = percentiles('eventGap');
  const eventsPerSecond = eventGap.mean > 0 ? 1_000 / eventGap.mean : null;
  const eventsDropped = count('eventsDropped');
  return { stream: { events, ...(eventsDropped > 0 && { eventsDropped }), eventsPerSecond, firstEvent, eventGap } };
}

export const stream = { counters, times, inTimeline: ['events'] as const, features };

export const streamWords: StepWords = {
  ...requestWords,
  noun: 'stream',
  unanswered: 'did not finish',
  errors: {
    ...requestWords.errors,
    timeout_error: 'the stream did not open, or did not finish, within the timeout',
    reset_error: 'the stream ended before it was complete',
    protocol_error: 'the stream was not valid or exceeded a limit',
    assertion_failed: 'the stream did not meet an assertion of the plan',
  },
};
