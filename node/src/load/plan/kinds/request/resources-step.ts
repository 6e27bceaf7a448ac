import { omit, requestKeys, type StepBase, type StepKind, withoutRequest } from '../kind.ts';
import { httpStatuses } from '../../statuses.ts';

/**
 * The row for the images, scripts and styles of a page. It directly follows the row of the page, whose step loads them,
 * so no node of the flow refers to it.
 */
export interface ResourcesStep extends StepBase {
  readonly kind: 'resources';
}

export const resourceLimits = {
  /** Browsers open this many HTTP/1.1 connections to a host. */
  atOnce: 6,
  perPage: 1_000,
  cachedPerUser: 2_000,
} as const;

/** Estimates assume that each visit of a page fetches this many resources. */
export const assumedResources = 20;

export const resources: StepKind<ResourcesStep> = {
  ...withoutRequest,
  statuses: httpStatuses,
  fields: {},
  restore: (stored) => ({ ...omit(stored, ...requestKeys, 'body', 'bodyBytes'), kind: 'resources' }),
};

/** Returns the row for the resources of the page with this name. */
export function resourcesRowOf(page: string): ResourcesStep {
  return { kind: 'resources', name: `${page} (resources)`, extract: [], assertions: [], thinkTime: null };
}
