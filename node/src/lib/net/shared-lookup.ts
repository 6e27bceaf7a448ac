import { lookup } from 'node:dns';
import type { LookupFunction } from 'node:net';
import { type Clock, systemClock } from '../clock.ts';

type LookupCallback = Parameters<LookupFunction>[2];
type LookupResult = Parameters<LookupCallback>;

/** A working name server answers within milliseconds. The resolver of the system gives up only after ten seconds. */
const cachedAfterMs = 1_000;
/** How many names the cache holds, which is more than a cluster has members. */
const maxRemembered = 256;

/**
 * Wraps a DNS lookup so that concurrent lookups of a name share one query. Without this, a client that gives up a
 * connection and retries would start a new query each time, while the earlier ones are still running.
 *
 * If the name servers fail or do not answer within a second, callers get the last known answer: a network failure often
 * cuts off the name servers too, and members that can still reach each other must not wait for them. An outdated answer
 * does no harm, because peers authenticate each other.
 */
export function shareLookups(lookupName: LookupFunction, clock: Clock = systemClock): LookupFunction {
  const queries = new Map<string, { readonly sinceMs: number; readonly callbacks: Set<LookupCallback> }>();
  const lastResults = new Map<string, LookupResult>();
  return (host, options, callback) => {
    // The form of an answer depends on the options.
    const key = JSON.stringify([host, options]);
    const lastResult = lastResults.get(key);
    const query = queries.get(key) ?? { sinceMs: clock.nowMs(), callbacks: new Set() };
    if (lastResult === undefined) query.callbacks.add(callback);
    else {
      const cancel = clock.at(query.sinceMs + cachedAfterMs, () => {
        if (query.callbacks.delete(onResult)) callback(...lastResult);
      });
      const onResult: LookupCallback = (...result) => {
        cancel();
        callback(...(isOutage(result) ? lastResult : result));
      };
      query.callbacks.add(onResult);
    }
    if (queries.has(key)) return;
    queries.set(key, query);
    lookupName(host, options, (...result) => {
      queries.delete(key);
      if (result[0] === null) remember(lastResults, key, result);
      for (const each of query.callbacks) each(...result);
    });
  };
}

/** EAI_AGAIN means that no server gave an answer (getaddrinfo(3)). For an unknown name, the code is ENOTFOUND. */
const isOutage = ([error]: LookupResult): boolean => error?.code === 'EAI_AGAIN';

/** Moves the result to the end of the map and drops the oldest one if there are too many. */
function remember(results: Map<string, LookupResult>, key: string, result: LookupResult): void {
  results.delete(key);
  results.set(key, result);
  if (results.size > maxRemembered) results.delete(results.keys().next().value!);
}

/**
 * Use this for connections that are retried. Node.js looks up only two names at a time, so repeated queries for a name
 * that no server answers would block all others.
 */
export const sharedLookup = shareLookups(lookup);
