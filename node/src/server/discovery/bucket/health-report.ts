import type { RunProgress } from '../../../cluster/coordinator/run-service.ts';
import { systemClock } from '../../../lib/clock.ts';
import { LastMessage } from '../../../lib/log-throttle.ts';
import type { Log } from '../../../lib/log.ts';
import { startPolling } from '../../../lib/async/polling.ts';
import type { ApiBackend } from '../../api/backend.ts';
import { type ClusterHealth, clusterHealth } from '../../api/health.ts';
import type { KeyStore } from '../registry/registry.ts';

/** How often the leader writes. Cloud Storage allows at most one write a second to an object. */
const everyMs = 5_000;
/** How often a follower checks whether it has become the leader. */
const followerMs = 500;

/** The content of CLUSTER_ID/health.json. It stays in the bucket when the cluster loses its leader. */
export interface HealthReport {
  /** ISO 8601. */
  readonly written_at: string;
  /** host:port of the leader's HTTP API. */
  readonly api_address: string;
  readonly health: ClusterHealth;
  /** Null before the first run. */
  readonly run: RunProgress | null;
}

export interface HealthReportOptions {
  readonly store: KeyStore;
  readonly key: string;
  readonly backend: ApiBackend;
  readonly apiAddress: string;
  readonly log: Log;
}

/** Writes the report every few seconds while this node leads, until the returned function is called. */
export function reportHealth({ store, key, backend, apiAddress, log }: HealthReportOptions): () => void {
  const problem = new LastMessage();
  const write = async (): Promise<number> => {
    if (!backend.status().leading) return followerMs;
    const version = (await store.read(key, everyMs))?.version ?? null;
    const report: HealthReport = {
      written_at: new Date().toISOString(),
      api_address: apiAddress,
      health: clusterHealth(backend),
      run: backend.localRun() === null ? null : await backend.runs.progress(),
    };
    await store.writeIf(key, JSON.stringify(report), version, everyMs);
    problem.clear();
    return everyMs;
  };
  return startPolling({
    request: write,
    onAnswer: (pauseMs) => pauseMs,
    onFailure: ({ code, message }) => {
      if (problem.changesTo(message))
        log.warn({ code }, `cannot write the health of the cluster to ${store.name}: ${message}`);
    },
    backoff: { firstMs: 1_000, maxMs: everyMs },
    clock: systemClock,
    random: Math.random,
  });
}
