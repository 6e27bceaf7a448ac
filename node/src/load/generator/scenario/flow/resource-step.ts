import { resourcesRowOf } from '../../../plan/steps.ts';
import { Extractor } from '../response/extractor.ts';
import { libraries } from '../response/html/libraries.ts';
import { ResponseChecker } from '../response/response-checker.ts';
import type { QueueResources } from '../step-protocol.ts';
import type { CompiledStep } from './actions.ts';

/** Makes a step load the resources of its page. Each resource then runs as a plain step in the next row. */
export function withResources(page: CompiledStep, queue: QueueResources): CompiledStep {
  // Load the libraries now, so that the first page does not wait for them.
  libraries();
  const step: Omit<CompiledStep, 'start'> = {
    type: 'step',
    part: 'resource',
    row: page.row + 1,
    authorizer: page.authorizer,
    checker: new ResponseChecker(resourcesRowOf('')),
    extractor: new Extractor([]),
    records: null,
    reading: null,
    resources: null,
    onMessage: null,
    timings: null,
    statuses: null,
    thinkTime: null,
    cache: null,
    retry: null,
    repeat: null,
    inner: null,
    continuesOnFailure: false,
    isNamedBySince: false,
  };
  return { ...page, resources: { queue, step } };
}
