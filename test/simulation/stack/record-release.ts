// Saves what the simulated stacks of 0.9.0 leave in their buckets, by running that release's own source.
// scripts/with-node test/simulation/stack/record-release.ts
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { brotliCompressSync } from 'node:zlib';
import type { TestOutcome } from '../../../infra/src/describe-stack.ts';
import { releases } from '../../support/releases.ts';
import { settled } from '../cluster-run/simulated-client.ts';
import { buckets } from './buckets.ts';
import { type Recording, recordingsFile } from './released-stacks.ts';
import type { Checkout, SimulatedStack } from './stack.ts';

const recent = { baseline: 'recent' };
const strict = { baseline: 'lastPassed', strictBaseline: true } as const;

const histories: Readonly<Record<string, readonly (Partial<Checkout> | 'accept')[]>> = {
  recent: [
    { keys: recent, each: 'region' },
    { revision: 2, responseMs: 110 },
    { revision: 3, responseMs: 300 },
    'accept',
    { revision: 4, responseMs: 340 },
  ],
  'another load': [{ keys: recent }, { revision: 2, rate: 9, responseMs: 300 }],
  'too slow': [{ keys: recent }, { revision: 2, responseMs: 300 }],
  lenient: [
    { keys: { baseline: 'lastPassed' } },
    { revision: 2, responseMs: 140 },
    { revision: 3, rate: 9, responseMs: 600 },
  ],
  'no baseline': [{}, { revision: 2, responseMs: 110 }, { revision: 3, responseMs: 120 }],
  'stale checkout': [{ keys: strict }, { revision: 2, responseMs: 600, keys: {} }, { keys: strict }],
};

async function record(stack: SimulatedStack, history: (typeof histories)[string]): Promise<Recording> {
  stack.checkout = { ...stack.checkout, seconds: 4 };
  let last: TestOutcome | undefined;
  for (const step of history) {
    if (step === 'accept')
      stack.storage.put(buckets.config, `plan.yaml.accepted/${/run-[^)]+/.exec(last!.summary)![0]}`, '');
    else last = (await settled(stack.sim, stack.up(step).outcome, 7_200_000)) as TestOutcome;
  }
  const versions: Recording['versions'][number][] = [];
  for (const bucket of Object.values(buckets))
    for (const version of await stack.storage.versions(bucket, '')) {
      const text = version.isLive ? await stack.storage.read(bucket, version.name) : '';
      versions.push({ ...version, bucket, text });
    }
  stack.close();
  return {
    checkout: stack.checkout,
    exitCode: last!.exitCode,
    nowMs: stack.sim.world.nowMs,
    machines: stack.machines.all,
    versions: versions.sort((one, other) => Number(one.generation) - Number(other.generation)),
  };
}

const folder = mkdtempSync(join(tmpdir(), 'tutti-release-'));
try {
  execFileSync('git', ['archive', '--output', join(folder, 'tree.tar'), releases.ninth]);
  execFileSync('tar', ['-xf', 'tree.tar'], { cwd: folder });
  symlinkSync(resolve('node_modules'), join(folder, 'node_modules'));
  const released = (await import(join(folder, 'test/simulation/stack/stack.ts'))) as {
    readonly SimulatedStack: typeof SimulatedStack;
  };
  const recordings: Record<string, Recording> = {};
  // The tests have another seed, and so other ids for their runs.
  for (const [name, history] of Object.entries(histories))
    recordings[name] = await record(new released.SimulatedStack(90), history);
  writeFileSync(recordingsFile, brotliCompressSync(JSON.stringify(recordings)));
} finally {
  rmSync(folder, { recursive: true });
}
