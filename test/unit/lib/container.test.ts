import { expect, it } from 'vitest';
import { type Container, defaultGenerators, readContainer } from '../../../node/src/lib/process/container.ts';

const mib = 1024 * 1024;

function containerOf(groups: string, mounts: readonly string[], files: Readonly<Record<string, string>>): Container {
  const all: Record<string, string> = { ...files, cgroup: groups, mountinfo: mounts.join('\n') };
  return readContainer((path) => all[path.replace(/^\/(proc\/self|sys\/fs\/cgroup)\//, '')]?.concat('\n') ?? '');
}

const version2 = '35 24 0:30 / /sys/fs/cgroup rw,nosuid shared:9 - cgroup2 cgroup2 rw,nsdelegate';
const version1 = (names: string): string => `40 35 0:31 /pod/c /sys/fs/cgroup/${names} ro - cgroup cgroup rw,${names}`;
const stat = 'nr_periods 90\nnr_throttled 8';
const limited = { 'cpu.max': '75000 50000', 'cpu.stat': stat, 'memory.max': String(512 * mib) };
const unlimited = { 'cpu.max': 'max 100000', 'cpu.stat': 'nr_throttled 0', 'memory.max': 'max' };
const below = (folder: string, files: Record<string, string>): Record<string, string> =>
  Object.fromEntries(Object.entries(files).map(([name, text]) => [`${folder}/${name}`, text]));
const ofVersion1 = (cpu: string, quota: string, memory: string): Container =>
  containerOf(`4:memory:/pod/c\n3:cpuset:/\n2:${cpu}:/pod/c\n0::/`, ['cpuset', cpu, 'memory'].map(version1), {
    ...below(cpu, { 'cpu.cfs_quota_us': quota, 'cpu.cfs_period_us': '50000', 'cpu.stat': stat }),
    'memory/memory.limit_in_bytes': memory,
  });

it.each([
  ['version 2', containerOf('0::/', [version2], limited)],
  ['a parent', containerOf('0::/pod/c', [version2], { ...below('pod', limited), ...below('pod/c', unlimited) })],
  ['version 1', ofVersion1('cpu,cpuacct', '75000', String(512 * mib))],
  ['version 1 with cpu mounted alone', ofVersion1('cpu', '75000', String(512 * mib))],
])('reads the limits of %s', (_name, container) => {
  expect([container.cores, container.memoryBytes, container.throttledMs()]).toEqual([1.5, 512 * mib, 400]);
});

it.each([
  ['version 2', containerOf('0::/', [version2], unlimited)],
  ['version 1', ofVersion1('cpu', '-1', '9223372036854771712')],
  ['another system', readContainer(() => '')],
])('finds no limits where %s has none', (_name, container) => {
  expect([container.cores, container.memoryBytes, container.throttledMs()]).toEqual([Infinity, Infinity, 0]);
});

it.each([
  [Infinity, Infinity, 16],
  [0.3, Infinity, 1],
  [2.5, 2_048, 2],
  [Infinity, 512, 4],
  [4, 100, 1],
])('on 16 cores, limits of %d cores and %d MiB give %d generators', (cores, memoryMib, generators) => {
  expect(defaultGenerators(16, { cores, memoryBytes: memoryMib * mib })).toBe(generators);
});

it('counts swap before it calls a memory limit fatal', () => {
  const container = containerOf('0::/', [version2], { ...limited, '/proc/meminfo': 'SwapTotal:    1024 kB' });
  expect([container.memoryBytes, container.fatalMemoryBytes]).toEqual([512 * mib, 513 * mib]);
});
