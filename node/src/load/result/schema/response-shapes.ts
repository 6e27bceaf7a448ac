import * as z from 'zod';
import { amount, each, list, object, openEnum, optional, span, text, type TypeOf } from './values.ts';

// The parts of a result that say what answered a step (docs/reference/responses.md).

export const responseBin = object({
  /** The method of the requests, or `OTHER` for a rare one. Results of 0.9.0 have no method and no status. */
  method: optional(text),
  /** 201, 202, 204, 205 or 207. 200 stands for all others. */
  status: optional(amount),
  /**
   * Where redirects led: a path in which `***` hides ids and tokens, after its origin if that is not the request's.
   * `*` stands for all rare addresses. Omitted if the responses came from the requested address.
   */
  address: optional(text),
  isCompressed: optional(z.literal(true)),
  /** The sizes are those of the bodies as they arrived. */
  ...each(amount, 'count', 'minBytes', 'meanBytes', 'maxBytes'),
  /** The geometric mean of the service times, without the time to get a connection. */
  timeMs: amount,
  /** How many of them answered another URL than their generator's previous response of that size. */
  urlChanges: amount,
  /**
   * A Bloom filter of the routes that they answered, which are the paths without their ids. Two bins have a route in common
   * only if each of their two numbers have a bit in common. Omitted if the path of the step has no variables.
   */
  routes: optional(list(amount)),
});
/** The successful responses of one method, status and address whose sizes are within the same power of two. */
export type ResponseBin = TypeOf<typeof responseBin>;

export const stepResponses = object({
  bins: list(responseBin),
  /** The statuses of the successful responses that no bin has, such as 304. Omitted if there are none. */
  otherStatuses: optional(list(amount)),
  /** What the plan checks of these responses. Omitted if it checks neither their body nor their address. */
  checked: optional(openEnum<'body' | 'address'>()),
  /** Present unless the method is GET or HEAD. */
  isSubmission: optional(z.literal(true)),
});
/** Where the successful requests of a step ended, and how large their responses were. */
export type StepResponses = TypeOf<typeof stepResponses>;

export const responseChange = object({
  code: openEnum<'response_address_changed' | 'response_size_changed' | 'steps_end_at_one_page'>(),
  ...each(text, 'scenario', 'step'),
  ...span,
  /** The parts of the span in which it happened. Omitted if there is only one. */
  times: optional(list(object(span))),
  /** The part of the step's successful responses in these times that differed, and their typical size and time. */
  ...each(amount, 'share', 'bytes', 'timeMs'),
  /** The same figures of the step's other responses. Omitted for `steps_end_at_one_page`. */
  ...each(optional(amount), 'usualBytes', 'usualTimeMs'),
  /** As in `ResponseBin`. Omitted for `response_size_changed`. */
  ...each(optional(text), 'address', 'usualAddress'),
  /** Present if the usual figures are those of the baseline. */
  isAgainstBaseline: optional(z.literal(true)),
  /** Present if somebody has accepted this run, or such responses in an earlier one. They then do not fail the run. */
  isAccepted: optional(z.literal(true)),
  /** An assertion that fails such responses, in YAML. */
  assertion: text,
  /** The assertion for the case that such responses are the right ones. Omitted if `assertion` is the only one. */
  otherAssertion: optional(text),
});
/** A time in which the responses of a step were something else than usual, although they succeeded. */
export type ResponseChange = TypeOf<typeof responseChange>;
