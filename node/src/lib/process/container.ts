import { readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { orNull } from '../or-null.ts';

/** The limits of a container, a systemd unit or any other control group. Infinity means that there is none. */
export interface Container {
  readonly cores: number;
  readonly memoryBytes: number;
  /** Beyond this, the kernel certainly kills a process: the memory limit, plus the swap of the machine. */
  readonly fatalMemoryBytes: number;
  /** Returns the total length of the scheduler's periods in which the CPU limit was reached. */
  throttledMs(): number;
}

/** Returns the text of a file, or '' if it cannot be read. */
export type ReadText = (path: string) => string;

let own: Container | undefined;

/** Returns the limits that this process had at the first call. */
export const ownContainer = (): Container => (own ??= readContainer(readIfPossible));

/**
 * Reads the tightest limits of this process's control groups and their parents, of version 1 or 2. Node.js itself
 * misses CPU limits of version 1 unless the controller is mounted in the usual place.
 */
export function readContainer(read: ReadText): Container {
  const [groups, mounts] = [read('/proc/self/cgroup'), read('/proc/self/mountinfo')];
  const quotas = foldersOf('cpu', groups, mounts).map((folder) => {
    const text =
      read(`${folder}/cpu.max`) || `${read(`${folder}/cpu.cfs_quota_us`)} ${read(`${folder}/cpu.cfs_period_us`)}`;
    const [quotaUs = 0, periodUs = 0] = text.split(' ').map(Number);
    return { folder, cores: limitOf(quotaUs / periodUs), periodMs: periodUs / 1_000 };
  });
  const cores = Math.min(...quotas.map((quota) => quota.cores));
  // A pod and its only container have the same limit, and the kernel may throttle either.
  const tightest = quotas.filter((quota) => quota.cores === cores && cores < Infinity);
  const throttledPeriods = (folder: string): number =>
    Number(/^nr_throttled (\d+)/m.exec(read(`${folder}/cpu.stat`))?.[1] ?? 0);
  const memoryLimits = foldersOf('memory', groups, mounts).map((folder) =>
    limitOf(Number(read(`${folder}/memory.max`) || read(`${folder}/memory.limit_in_bytes`))),
  );
  const swapKib = Number(/^SwapTotal: +(\d+)/m.exec(read('/proc/meminfo'))?.[1] ?? 0);
  return {
    cores,
    memoryBytes: Math.min(...memoryLimits),
    fatalMemoryBytes: Math.min(...memoryLimits) + swapKib * 1024,
    throttledMs: () => Math.max(0, ...tightest.map(({ folder, periodMs }) => throttledPeriods(folder) * periodMs)),
  };
}

/** The kernel writes "no limit" as `max`, as -1 or as a huge number. */
const limitOf = (value: number): number => (value > 0 && value < Number.MAX_SAFE_INTEGER ? value : Infinity);

/** Lists the folders of the process's group for a controller, and of those parents that are mounted (cgroups(7)). */
function foldersOf(controller: string, groups: string, mounts: string): readonly string[] {
  const hasController = (list = ''): boolean => list.split(',').includes(controller);
  const lines = [...groups.matchAll(/^\d+:([^:]*):(.*)$/gm)];
  const version1 = lines.find(([, controllers]) => hasController(controllers));
  const group = (version1 ?? lines.find(([, controllers]) => controllers === ''))?.[2];
  if (group === undefined) return [];
  return [...mounts.matchAll(/^(?:\S+ ){3}(\S+) (\S+) .* - (cgroup2?) \S+ (\S+)$/gm)].flatMap(
    ([, root, mountPoint, type, options]) => {
      const below = posix.relative(root!, group).split('/').filter(Boolean);
      if (!(version1 ? hasController(options) : type === 'cgroup2') || below[0] === '..') return [];
      return [mountPoint!, ...below.map((_name, at) => posix.join(mountPoint!, ...below.slice(0, at + 1)))];
    },
  );
}

function readIfPossible(path: string): string {
  // Each version of control groups has only some of the files, and other systems have none.
  return orNull(() => readFileSync(path, 'utf8')) ?? '';
}

/** Returns the number of generators for so many cores. One more for a fraction of a core would throttle them all. */
export const generatorsFor = (cores: number): number => Math.max(1, Math.floor(cores));

const mib = 1024 * 1024;
/** What the processes take at a low rate, apart from the code of Node.js, which they share. */
export const leastMemoryBytes = { node: 125 * mib, generator: 40 * mib };

/** Returns one generator for each core that the container may use, as far as its memory leaves each room to grow. */
export function defaultGenerators(
  machineCores: number,
  { cores, memoryBytes }: Pick<Container, 'cores' | 'memoryBytes'>,
): number {
  const fitting = (memoryBytes - leastMemoryBytes.node) / (2 * leastMemoryBytes.generator);
  return generatorsFor(Math.min(machineCores, cores, fitting));
}
