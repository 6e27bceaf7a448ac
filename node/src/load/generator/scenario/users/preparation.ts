import type { Scenario } from '../../../plan/plan.ts';
import { isRead } from '../../../syntax/values/methods.ts';
import type { RequestFields } from './request-fields.ts';

/** A scenario, with what each of its steps sends. */
export interface ScenarioRequests {
  readonly scenario: Scenario;
  readonly requests: readonly RequestFields[];
}

export const cachedRows = ({ steps }: Scenario): readonly number[] =>
  [...steps.keys()].filter((row) => steps[row]!.cacheMs !== undefined);

/**
 * Returns whether a cached step after a login may leave something in the session, such as the choice of a store. Only a
 * GET that extracts values has another evident purpose, unless another scenario gets the same variables from a different
 * request: then each of the two has made a choice.
 */
export function preparesSession(own: ScenarioRequests, row: number, all: readonly ScenarioRequests[]): boolean {
  const variables = extractedAt(own, row);
  if (!isRead(own.requests[row]!) || variables === '') return true;
  return all.some(
    (other) =>
      other !== own &&
      cachedRows(other.scenario).some(
        (at) => extractedAt(other, at) === variables && mayDiffer(other.requests[at]!, own.requests[row]!),
      ),
  );
}

const extractedAt = ({ scenario }: ScenarioRequests, row: number): string =>
  scenario.steps[row]!.extract.map(({ name }) => name)
    .sort()
    .join();

function mayDiffer(...requests: readonly [RequestFields, RequestFields]): boolean {
  const [one, other] = requests.map(({ path, fields }) => JSON.stringify([path, fields]));
  return one !== other || one!.includes('${');
}
