import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { MachineProvider, Numbers } from '../../../../../node/src/api-server/hosts/machines/machine-provider.ts';
import { silentLog } from '../../../../../node/src/lib/log.ts';
import { ManualClock } from '../../../../support/manual-clock.ts';
import { FakePlatform } from './fake-platform.ts';

const recoveredAfterMs = 10_000;
let clock: ManualClock;
let platform: FakePlatform;
let directory: string;
let log: string[];

beforeEach(() => {
  clock = new ManualClock();
  platform = new FakePlatform(() => new Date(clock.nowMs()).toISOString());
  directory = mkdtempSync(join(tmpdir(), 'tutti-machines-'));
  log = [];
});
afterEach(() => rmSync(directory, { recursive: true }));

async function open(): Promise<MachineProvider> {
  const say = (_fields: object, message: string): void => void log.push(message);
  return MachineProvider.open({
    platform,
    clock,
    numbers: new Numbers(join(directory, 'last')),
    unixMs: () => clock.nowMs(),
    random: () => 0,
    patience: { failures: 3, recoveredAfterMs, pauses: { firstMs: 100, maxMs: 1_000 } },
    log: { ...silentLog, info: say, warn: say, error: say },
  });
}

/** Everything that is due at once has happened when this resolves, because the platform answers without a delay. */
const settled = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve));

/** Advances the clock in steps, so that each turn sees the results of the one before. */
async function pass(ms: number): Promise<void> {
  for (let passed = 0; passed < ms; passed += 100) {
    clock.advance(100);
    await settled();
  }
}

async function started(count: number): Promise<MachineProvider> {
  const provider = await open();
  await provider.start(count);
  await settled();
  platform.calls.length = 0;
  return provider;
}

const names = async (provider: MachineProvider): Promise<readonly string[]> =>
  (await provider.hosts()).map(({ name }) => name.replace(':7000', ''));

describe('a provider of machines', () => {
  it('creates the first ones, of which one founds the cluster', async () => {
    const provider = await started(3);
    expect(await names(provider)).toEqual(['node-1', 'node-2', 'node-3']);
    expect([...platform.machines.values()].map(({ isFounder }) => isFounder)).toEqual([true, false, false]);
    expect((await provider.hosts()).every(({ runningSince }) => runningSince !== null)).toBe(true);
  });

  it('finds the machines of earlier, and leaves those alone that run', async () => {
    await started(3);
    platform.end('node-2', 137);
    const next = await open();
    await next.start(1);
    await pass(1_000);
    expect(platform.calls).toEqual(['start node-2']);
    expect(await names(next)).toEqual(['node-1', 'node-2', 'node-3']);
  });

  it('starts ended machines again after a pause, and at once if the cluster has ordered it', async () => {
    const provider = await started(3);
    platform.end('node-1', 137);
    platform.end('node-2', 134);
    await pass(1_000);
    expect(platform.calls).toEqual(['start node-2']);
    expect((await provider.hosts())[0]).toMatchObject({ runningSince: null, problem: 'exit code 137' });
    await pass(100);
    expect(platform.calls).toEqual(['start node-2', 'start node-1']);
    expect((await provider.hosts())[0]!.problem).toBeNull();
  });

  it('puts a new machine in the place of one that keeps failing, and deletes the old one when all others are well', async () => {
    const provider = await started(3);
    await pass(recoveredAfterMs);
    platform.broken.add('node-2');
    platform.end('node-2', 1);
    await pass(2_000);
    expect(await names(provider)).toEqual(['node-1', 'node-3', 'node-4']);
    expect(platform.calls).toEqual(['start node-2', 'start node-2', 'create node-4', 'start node-4']);
    expect(log.join('\n')).toContain('node-2 has failed 3 times in a row, so a new host takes its place');
    await pass(recoveredAfterMs);
    expect([...platform.machines.keys()]).toEqual(['node-1', 'node-3', 'node-4']);
  });

  it('ends no machine for a lower number, but the one that the cluster has removed', async () => {
    const provider = await started(3);
    await provider.ensure(2);
    await pass(1_000);
    expect(platform.calls).toEqual([]);
    await provider.remove('node-9:7000');
    await provider.remove('node-3:7000');
    await provider.remove('node-3:7000');
    expect(await names(provider)).toEqual(['node-1', 'node-2']);
    await pass(1_000);
    expect(platform.calls).toEqual(['remove node-3']);
    expect([...platform.machines.keys()]).toEqual(['node-1', 'node-2']);
  });

  it('never uses a number again, not even after a restart', async () => {
    await (await started(3)).remove('node-3:7000');
    await settled();
    const next = await open();
    await next.ensure(3);
    await settled();
    expect(await names(next)).toEqual(['node-1', 'node-2', 'node-4']);
  });

  it('tries again if the platform does not answer, and keeps the list of hosts meanwhile', async () => {
    const provider = await started(2);
    platform.failing = { method: 'list', why: 'no engine' };
    platform.end('node-1', 137);
    await pass(1_000);
    expect(await names(provider)).toEqual(['node-1', 'node-2']);
    expect(log).toContain('cannot start or replace hosts; retrying: no engine');
    platform.failing = null;
    await pass(6_000);
    expect(platform.calls).toEqual(['start node-1']);
  });

  it('tries again to delete a machine', async () => {
    const provider = await started(2);
    platform.failing = { method: 'remove', why: 'busy' };
    await provider.ensure(1);
    await provider.remove('node-2:7000');
    await settled();
    expect(log).toContain('cannot delete node-2; retrying: busy');
    platform.failing = null;
    await pass(5_000);
    expect([...platform.machines.keys()]).toEqual(['node-1']);
  });

  it('stops all machines when it closes, and starts none again', async () => {
    const provider = await started(2);
    await provider.close();
    await pass(5_000);
    expect(platform.calls).toEqual(['stop node-1', 'stop node-2']);
  });
});
