import { writeFileSync } from 'node:fs';
import { onTestFinished, type TestContext } from 'vitest';
import type { Reading } from '../../../../../node/src/load/measure/metrics/readings.ts';
import type { MetricSource } from '../../../../../node/src/load/run/monitoring/query-range.ts';
import { readMetric } from '../../../../../node/src/load/run/monitoring/read-metric.ts';
import { Sandbox } from '../../../../apps/support/application.ts';
import { availableOrSkip } from '../../../../support/available.ts';
import { findDebianProgram } from '../../../../support/find-program.ts';
import { freePorts } from '../../../../support/ports.ts';
import { remoteWrite, type WrittenSeries } from '../../../../support/remote-write.ts';

export type Kind = 'prometheus' | 'victoria-metrics';

/** Histories end this long after their load, which is when they are read. */
export const delayMs = 75_000;

/** A real server with histories that lie in the past. All times count from the start of their load. */
export interface Server {
  write(series: readonly WrittenSeries[]): Promise<void>;
  read(query: string, durationMs: number): Promise<Reading>;
}

export async function startServer(kind: Kind, context: TestContext): Promise<Server> {
  const program = await availableOrSkip(context, () => findDebianProgram(kind, kind));
  const sandbox = new Sandbox((await freePorts(1))[0]!);
  onTestFinished(() => sandbox.remove());
  const [address, data, config] = [`127.0.0.1:${sandbox.port}`, sandbox.path('data'), sandbox.path('config')];
  writeFileSync(config, '{}');
  const flags =
    kind === 'prometheus'
      ? [
          `--config.file=${config}`,
          `--storage.tsdb.path=${data}`,
          `--web.listen-address=${address}`,
          '--web.enable-remote-write-receiver',
        ]
      : [`-storageDataPath=${data}`, `-httpListenAddr=${address}`];
  sandbox.serve(kind, [program, ...flags]);
  await sandbox.untilServing('/-/ready');
  const startMs = 1_000 * Math.floor(Date.now() / 1_000) - 1_800_000;
  const startUnixMs = startMs + 123;
  const source: MetricSource = {
    name: kind,
    accessRemedy: '',
    mask: (text) => text,
    close: () => {},
    async get(path) {
      const response = await fetch(`${sandbox.url}/api/v1/${path}`);
      return { status: response.status, body: await response.text() };
    },
  };
  let writes = 0;
  return {
    async write(series) {
      const last = { labels: { __name__: `written_${++writes}` }, samples: [[0, 1] as const] };
      const all = [...series.filter(({ samples }) => samples.length > 0), last];
      await remoteWrite(
        sandbox.url,
        all.map(({ labels, samples }) => ({
          labels,
          samples: samples.map(([ms, value]) => [startUnixMs + ms, value]),
        })),
      );
      // VictoriaMetrics shows samples only once it has flushed them.
      await sandbox.until('the samples', async () => {
        await (await fetch(`${sandbox.url}/internal/force_flush`)).text();
        const { body } = await source.get(
          `query?query=written_${writes}&nocache=1&time=${startMs / 1_000 + 1}`,
          context.signal,
        );
        return body.includes('written_');
      });
    },
    read(query, durationMs) {
      const range = { startMs, endMs: startUnixMs + durationMs + delayMs, stepMs: 1_000 };
      const run = { startUnixMs, durationMs, sampleMs: 15_000, isPrometheus: true, range };
      return readMetric(source, { name: 'metric', query }, run, context.signal);
    },
  };
}
