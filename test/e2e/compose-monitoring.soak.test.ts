// Follows the part of docs/guides/target-metrics.md about Docker Compose.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { waitFor } from '../../scripts/lib/wait-for.ts';
import { availableOrSkip } from '../support/available.ts';
import type { ComposeProject, Container } from '../support/docker/compose-project.ts';
import { openEngine } from '../support/docker/engine.ts';
import { commandsUnder } from '../support/docker/manual.ts';
import { NodesInContainers } from '../support/docker/nodes-in-containers.ts';
import { openProject } from '../support/docker/open-project.ts';
import { profiles } from '../support/docker/profiles.ts';
import { standInImages } from '../support/docker/stand-ins.ts';
import { buildTimeoutMs } from '../support/go-build.ts';
import { figuresOf, samplesOfRun } from './support/prometheus.ts';

const timeout = buildTimeoutMs + 600_000;
const waitMs = 180_000;

const addressOf = ({ ports }: Container, port: number): string => `127.0.0.1:${ports.get(`${port}/tcp`)!}`;

/** Both put the plan as soon as `up` returns, when Prometheus may have no sample yet. */
const starts = {
  async consul(project: ComposeProject): Promise<void> {
    await project.shell(commandsUnder('docs/guides/target-metrics.md', 'With Docker Compose'));
    expect(readFileSync(join(project.directory, 'report.html'), 'utf8')).toMatch(/<svg [^>]*aria-label="inFlight"/);
  },
  async gcs(project: ComposeProject): Promise<void> {
    const examples = join(project.directory, 'examples');
    writeFileSync(join(examples, 'compose.yaml'), readFileSync(join(examples, 'monitoring.yaml')));
    await project.run('--profile=gcs', '--profile=target', 'up', '--build', '--detach');
    await project.run('--profile=gcs', '--profile=target', '--profile=observability', 'up', '--detach');
    await profiles.gcs.putPlan(project);
  },
};

it.for(['consul', 'gcs'] as const)(
  "with a plan from %s, every node reports the shop's metrics as Prometheus has them",
  { timeout },
  async (name, test) => {
    const engine = await availableOrSkip(test, openEngine);
    test.onTestFinished(() => engine.close(), timeout);
    const directory = mkdtempSync(join(tmpdir(), 'tutti-rehearsal-'));
    test.onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
    const images = engine.isOurs ? await standInImages(engine) : null;
    const project = await openProject(engine, { profiles: [], images, directory, signal: test.signal });
    test.onTestFinished(() => project.down(), timeout);

    await starts[name](project);
    const nodes = new NodesInContainers(engine, () => profiles[name].nodes(project), test.signal);
    const report = await nodes.finished(waitMs);
    expect(report.run, JSON.stringify(report.run)).toMatchObject({ ended: 'completed' });
    expect(report.thresholds).toMatchObject([{ passed: true }, { passed: true }]);

    const prometheus = addressOf((await project.containers(['prometheus']))[0]!, 9090);
    const [cpu, memory, inFlight] = report.metrics!;
    const bytes = await samplesOfRun(prometheus, 'process_resident_memory_bytes{job="shop"}', report);
    expect(memory).toMatchObject(figuresOf(bytes.map(({ value }) => value / 1e6)));
    const requests = await samplesOfRun(prometheus, 'shop_requests_in_flight', report);
    expect(inFlight).toMatchObject(figuresOf(requests.map(({ value }) => value)));
    expect(inFlight!.max).toBeGreaterThan(0);
    expect(cpu!.min).toBeGreaterThan(0);

    const gaugesIn = ({ metrics, timeline }: RunReport): unknown => [metrics, timeline!.map((each) => each.metrics)];
    const containers = await nodes.containers();
    expect(containers).toHaveLength(3);
    for (const node of containers) {
      const own = await waitFor('the final result on each node', waitMs, async () => {
        const result = (await (await fetch(`http://${addressOf(node, 8080)}/result`)).json()) as RunReport;
        return result.run.state === 'finished' && result;
      });
      expect(gaugesIn(own)).toEqual(gaugesIn(report));
    }
  },
);
