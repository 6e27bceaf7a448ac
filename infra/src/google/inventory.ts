import type { google } from '@google-cloud/compute/build/protos/protos.js';
import type { ComputeRequests } from './requests.ts';
import { allPages, type CallOptions } from '../../../node/src/for-infra/google.ts';

/** The resources in all zones and regions that Compute Engine could reach. */
export interface Inventory<Item> {
  readonly items: readonly Item[];
  /** Zones and regions that Compute Engine could not reach, so their resources are unknown. */
  readonly unreachable: readonly string[];
}

interface Resources {
  readonly instances: google.cloud.compute.v1.IInstance;
  readonly disks: google.cloud.compute.v1.IDisk;
  readonly addresses: google.cloud.compute.v1.IAddress;
}
type Kind = keyof Resources;
type Warning = google.cloud.compute.v1.IWarning | null;
type ListedIn<Of extends Kind> = { readonly [Name in Of]?: readonly Resources[Name][] } & {
  readonly warning?: Warning;
};
interface Aggregated<Of extends Kind> {
  /** Keyed by "zones/ZONE" and "regions/REGION". */
  readonly items: Readonly<Record<string, ListedIn<Of>>>;
  readonly unreachables: readonly string[];
  readonly warning?: Warning;
  readonly nextPageToken?: string | null;
}

export const lastPart = (url: string): string => url.split('/').at(-1) ?? '';

/**
 * Lists all resources of one kind that carry the labels of a stack, sorted by name. The labels are checked here as
 * well, since fakes of the API may ignore the filter.
 */
export async function itemsOfStack<Of extends Kind>(
  send: ComputeRequests,
  project: string,
  kind: Of,
  stack: string,
): Promise<Inventory<Resources[Of]>> {
  const found: Resources[Of][] = [];
  const unreachable = new Set<string>();
  const filter = `(labels.application = "tutti") AND (labels.stack = "${stack}")`;
  const request = { project, filter, returnPartialSuccess: true };
  const pages = allPages((next) =>
    send(kind, 'retry', (client, options) => pageOf<Of>(client, { ...request, ...next }, options)),
  );
  for await (const page of pages) {
    for (const [place, content] of Object.entries(page.items)) {
      found.push(...(content[kind] ?? []));
      if (isIncomplete(content.warning)) unreachable.add(lastPart(place));
    }
    for (const place of unreachableIn(page)) unreachable.add(place);
  }
  const isOurs = ({ labels }: Resources[Kind]): boolean =>
    labels?.['application'] === 'tutti' && labels['stack'] === stack;
  const items = found.filter(isOurs).sort((a, b) => ((a.name ?? '') < (b.name ?? '') ? -1 : 1));
  return { items, unreachable: [...unreachable].sort() };
}

interface Client {
  initialize(): Promise<unknown>;
  readonly innerApiCalls: Readonly<Record<string, unknown>>;
}
type AggregatedList<Of extends Kind> = (
  request: object,
  options: CallOptions,
) => Promise<readonly [resources: unknown, nextRequest: unknown, page: Aggregated<Of>]>;

/**
 * Requests one page. The client's iterator is not usable here: it leaves out the list of unreachable zones, and ends
 * after eleven empty pages even if there are more.
 */
async function pageOf<Of extends Kind>(client: Client, request: object, options: CallOptions): Promise<Aggregated<Of>> {
  await client.initialize();
  const [, , page] = await (client.innerApiCalls['aggregatedList'] as AggregatedList<Of>)(request, options);
  return page;
}

/** Whether a warning means that resources are missing from the list. The warning for an empty zone does not. */
const isIncomplete = (warning: Warning | undefined): boolean =>
  (warning ?? null) !== null && warning?.code !== 'NO_RESULTS_ON_PAGE';

function unreachableIn({ unreachables, warning }: Aggregated<Kind>): readonly string[] {
  if (unreachables.length > 0) return unreachables.map(lastPart);
  return isIncomplete(warning) ? [`some zones (${warning?.message ?? warning?.code ?? ''})`] : [];
}
