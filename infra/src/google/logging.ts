import { allPages } from '../../../node/src/for-infra/google.ts';
import type { GoogleRest } from './requests.ts';

export interface LogEntry {
  /** Unique, and sorts entries of the same time. */
  readonly insertId: string;
  readonly at: string;
  /** The numeric id of the machine, or the name of the worker pool. */
  readonly machineId: string;
  readonly severity: string;
  readonly text: string;
}

interface LogQuery {
  readonly project: string;
  readonly isCloudRun?: boolean;
  /** Numeric ids of machines, or names of worker pools. */
  readonly ids: readonly string[];
  /** The time of the oldest entry wanted, as RFC 3339. */
  readonly since: string;
  readonly limit: number;
}

/** Reads the logs of the machines from Cloud Logging. */
export interface Logging {
  /** Returns the newest entries, oldest first. */
  entries(query: LogQuery): Promise<readonly LogEntry[]>;
}

interface Resource {
  readonly insertId?: string;
  readonly timestamp?: string;
  readonly severity?: string;
  readonly textPayload?: string;
  readonly jsonPayload?: Readonly<Record<string, unknown>>;
  readonly resource?: { readonly labels?: Readonly<Record<string, string>> };
}

interface EntryList {
  readonly entries?: readonly Resource[];
  readonly nextPageToken?: string;
}

/** Uses the REST API of Cloud Logging (cloud.google.com/logging/docs/reference/v2/rest/v2/entries/list). */
export function loggingOf(rest: GoogleRest): Logging {
  return {
    async entries({ project, isCloudRun = false, ids, since, limit }) {
      if (ids.length === 0) return [];
      const machines = ids.map((id) => `"${id}"`).join(' OR ');
      const [type, label] = isCloudRun
        ? ['cloud_run_worker_pool', 'worker_pool_name']
        : ['gce_instance', 'instance_id'];
      const body = {
        resourceNames: [`projects/${project}`],
        filter: `resource.type="${type}" AND resource.labels.${label}=(${machines}) AND timestamp>="${since}"`,
        orderBy: 'timestamp desc',
        pageSize: limit,
      };
      const found: Resource[] = [];
      const pages = allPages((next) =>
        rest<EntryList>({
          api: 'logging',
          method: 'POST',
          changesNothing: true,
          path: 'entries:list',
          body: { ...body, ...next },
        }),
      );
      // A long search returns a page with fewer entries, or none, and a token to continue.
      for await (const { entries = [] } of pages) {
        found.push(...entries);
        if (found.length >= limit) break;
      }
      return found.slice(0, limit).map(entryOf).reverse();
    },
  };
}

function entryOf({ insertId = '', timestamp = '', severity = 'DEFAULT', resource, ...payload }: Resource): LogEntry {
  const { textPayload, jsonPayload } = payload;
  return {
    insertId,
    at: timestamp,
    machineId: resource?.labels?.instance_id ?? resource?.labels?.worker_pool_name ?? '',
    severity,
    text: (textPayload ?? messageOf(jsonPayload)).trimEnd(),
  };
}

/**
 * Container-Optimized OS puts each line of a node's log, which is JSON, into `message`, and sends an entry of its journal
 * with all fields, of which `MESSAGE` is the text. Cloud Run parses the line.
 */
function messageOf(payload: Readonly<Record<string, unknown>> | undefined): string {
  if (payload === undefined) return '';
  const message = payload.message ?? payload.MESSAGE;
  return typeof message === 'string' ? message : JSON.stringify(payload);
}
