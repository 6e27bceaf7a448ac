import { setTimeout as delay } from 'node:timers/promises';
import { afterEach, expect, it } from 'vitest';
import type { RunProgress } from '../../node/src/load/result/progress.ts';
import { Random } from '../simulation/world/random.ts';
import type { HealingCluster } from '../../scripts/lib/healing-cluster.ts';
import { startHealingCluster } from './support/api-server.ts';
import { startRecorder } from './support/recorder.ts';

/** A fixed seed, so that the same hosts are killed in every run. */
const seed = 20_261_222;
const durationMs = 120_000;
const minAccepted = 4;
/** How much longer a busy machine may take to accept that many plans. */
const overtimeMs = 240_000;
/** The hosts change, so a client soon has to give way to one with their new addresses. */
const shortPatienceMs = 10_000;

let cluster: HealingCluster | null = null;
afterEach(() => cluster?.stop());

it(
  'every accepted plan is still there while hosts are killed and their number changes',
  async () => {
    const target = await startRecorder();
    const running = await startHealingCluster();
    cluster = running;
    await running.client.change({ numberReplicas: 5 });
    expect(await running.healed()).toHaveLength(5);
    const random = new Random(seed, 'kills');
    const endMs = performance.now() + durationMs;
    const plan = `
version: "1.0"
config: { baseUrl: "${target.baseUrl}", duration: 1s }
load: { model: rps, target: 2 }
scenarios: [{ name: hit, steps: [{ request: { method: GET, path: / } }] }]
`;
    const submit = async (
      key: string,
      patienceMs?: number,
    ): Promise<{ readonly run_id: string; readonly created: boolean }> =>
      (await running.nodes(patienceMs)).post(
        '/config',
        { 'content-type': 'application/yaml', 'idempotency-key': key },
        plan,
      );

    const accepted = new Map<string, string>();
    const goesOn = (): boolean => performance.now() < endMs + (accepted.size < minAccepted ? overtimeMs : 0);
    const write = async (): Promise<void> => {
      for (let number = 0; goesOn(); number += 1) {
        const key = `write-${number}`;
        // What was not acknowledged may or may not be there.
        const answer = await submit(key, shortPatienceMs).catch(() => null);
        if (answer !== null) accepted.set(key, answer.run_id);
        while (goesOn()) {
          const run = await (await running.nodes(shortPatienceMs)).get<RunProgress>('/run').catch(() => null);
          if (run !== null && ['finished', 'aborted'].includes(run.state)) break;
          await delay(200);
        }
      }
    };
    const disturb = async (): Promise<void> => {
      while (goesOn()) {
        await delay(random.between(3_000, 8_000));
        const hosts = running.stored();
        const victim = hosts[Math.floor(random.between(0, hosts.length))];
        if (victim?.process != null) {
          try {
            process.kill(victim.process.pid, 'SIGKILL');
          } catch {
            // It has just ended, and is about to start again.
          }
        }
        if (random.next() < 0.3) await running.client.change({ numberReplicas: Math.floor(random.between(3, 7)) });
      }
    };
    await Promise.all([write(), disturb()]);
    await running.client.change({ numberReplicas: 5 });
    expect(await running.healed()).toHaveLength(5);

    expect(accepted.size).toBeGreaterThanOrEqual(minAccepted);
    for (const [key, runId] of accepted) {
      expect(await submit(key), key).toMatchObject({ run_id: runId, created: false });
    }
    await target.stop();
  },
  durationMs + overtimeMs + 600_000,
);
