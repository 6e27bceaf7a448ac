import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ClusterClient } from '../../../node/src/cli/cluster/client.ts';
import { type Accepted, notesOn, sendPlan } from '../../../node/src/cli/cluster/submit.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { freePorts } from '../../support/ports.ts';
import { LocalNodes } from './local-nodes.ts';

const thresholds = 'thresholds: [{ metric: responseTime, expect: p95 < 500ms }]';

/** Forms a cluster of a, b and c, stops it, and starts only a and b again. */
async function restartWithoutC(
  whileStopped: (dataDirectory: string) => void,
): Promise<{ readonly client: ClusterClient; readonly submit: (more: string) => Promise<Accepted> }> {
  const nodes = await LocalNodes.prepare(3);
  onTestFinished(() => nodes.stopAll());
  for (const id of nodes.ids) await nodes.start(id);
  for (const id of nodes.ids) {
    await nodes.reports(id, 'three connected voters', ({ members }) =>
      members.every(({ connected, role }) => connected && role !== null),
    );
  }
  for (const id of nodes.ids) await nodes.stop(id);
  for (const id of ['a', 'b']) {
    whileStopped(join(nodes.directory, id));
    await nodes.start(id);
  }
  const client = new ClusterClient({ nodes: [`http://${nodes.places.a!.api}`], token: null, patienceMs: 60_000 });
  const [port] = await freePorts(1);
  const plan = `version: '1.0'
config: { baseUrl: 'http://127.0.0.1:${port}', duration: 1s }
load: { model: rps, target: 1 }
scenarios: [{ name: visit, steps: [{ request: { method: GET, path: / } }] }]
`;
  return { client, submit: (more) => sendPlan(client, { displayName: 'plan', text: plan + more }, 'key') };
}

it('a restarted majority knows that the absent member is new', async () => {
  const { client, submit } = await restartWithoutC(() => undefined);
  expect(await submit(thresholds)).not.toHaveProperty('warning');
  expect((await client.get<RunReport>('/result')).run.rules).toBe(5);
});

it('a majority that has lost its record says that the version is unknown, and warns of the earlier rules', async () => {
  const { submit } = await restartWithoutC((directory) => rmSync(join(directory, 'member-formats.json')));
  await expect(submit(thresholds)).rejects.toThrow(
    'it is unknown whether every member can read thresholds: start node c,',
  );
  expect(notesOn(await submit('')).at(-1)).toMatch(/rules of an earlier release.*Before the next run, start node c,/);
});
