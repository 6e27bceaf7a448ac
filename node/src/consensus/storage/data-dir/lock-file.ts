import { randomBytes } from 'node:crypto';
import { linkSync, readFileSync, readlinkSync, renameSync, rmSync, unlinkSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { dirname, join } from 'node:path';
import { TuttiError } from '../../../lib/errors.ts';
import { orNull } from '../../../lib/or-null.ts';
import { startTimeOf } from '../../../lib/process/start-time.ts';
import { errnoOf, dataDirUnusable } from '../disk/disk-errors.ts';
import { openLivenessSocket, isListening } from './liveness-socket.ts';

/**
 * The process that holds a data directory. A pid alone is not enough, since it is reused after a reboot and in other
 * containers.
 */
export interface LockOwner {
  readonly pid: number;
  /** When the process started, in clock ticks since boot; null if the system does not say. */
  readonly startTime: string | null;
  readonly bootId: string | null;
  readonly pidNamespace: string | null;
  readonly host: string;
  /**
   * The name of a socket beside the lock on which the owner listens while it is alive; null if none could be created.
   */
  readonly socket: string | null;
}

/** What the lock needs to know about the system's processes. Tests pass a table of their own. */
export interface ProcessTable {
  self(): Omit<LockOwner, 'socket'>;
  /**
   * Returns the start time of a running process, null if the system does not say, or undefined if there is no such
   * process.
   */
  startTimeOf(pid: number): string | null | undefined;
}

export interface Lock {
  release(): void;
}

/**
 * Takes the lock of a data directory. Node.js has no flock, so the lock is a file that only one process can create and
 * that names its owner. If the owner is certainly gone, this takes over its lock. Otherwise, it throws and says what to
 * check.
 *
 * @throws TuttiError DATA_DIR_UNUSABLE
 */
export async function acquireLock(path: string, processes: ProcessTable = systemProcesses): Promise<Lock> {
  // The socket must be open before the lock names it; otherwise, a process that reads the lock in between would take
  // its owner for dead.
  const sign = await openLivenessSocket(dirname(path));
  try {
    const mine = JSON.stringify({ ...processes.self(), socket: sign?.name ?? null } satisfies LockOwner);
    const present = createOrRead(path, mine);
    if (present !== null) {
      const left = await requireDeadOwner(path, present, processes);
      removeStaleLock(path, present);
      if (createOrRead(path, mine) !== null) throw inUse(path, 'another process has just taken it over');
      if (left !== null) rmSync(join(dirname(path), left), { force: true });
    }
    return {
      release() {
        // Removes only this process's lock: an operator may have deleted it and started another node.
        if (readIfThere(path) === mine) unlinkSync(path);
        sign?.close();
      },
    };
  } catch (error) {
    sign?.close();
    throw error;
  }
}

/**
 * Creates the lock and returns null, or returns the content of the existing one. The file is written and synced under a
 * temporary name and then linked, so a lock always names its owner, even after a power cut. An empty lock file would
 * name no owner, so no process could ever take it over.
 */
function createOrRead(path: string, content: string): string | null {
  const aside = temporaryPath(path);
  try {
    try {
      writeFileSync(aside, content, { flag: 'wx', mode: 0o600, flush: true });
      linkSync(aside, path);
      return null;
    } finally {
      // This also removes what a failed write to a full disk has left behind.
      rmSync(aside, { force: true });
    }
  } catch (error) {
    if (errnoOf(error) !== 'EEXIST') throw dataDirUnusable(path, error);
    return readIfThere(path) ?? '';
  }
}

function temporaryPath(path: string): string {
  return `${path}.${randomBytes(8).toString('hex')}`;
}

function readIfThere(path: string): string | null {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    if (errnoOf(error) === 'ENOENT') return null;
    throw dataDirUnusable(path, error);
  }
}

/** Throws unless the owner is certainly gone. Returns the name of the socket it left, if any. */
async function requireDeadOwner(path: string, content: string, processes: ProcessTable): Promise<string | null> {
  const owner = parseOwner(content);
  if (owner === null) throw inUse(path, 'the lock file names no known owner');
  const self = processes.self();
  const who = `process ${owner.pid} on ${owner.host}`;
  const isSameBoot = owner.bootId !== null && owner.bootId === self.bootId;
  // Containers on one machine have different host names but the same boot id.
  if (owner.host !== self.host && !isSameBoot) throw inUse(path, `it is held by ${who}, another machine`);
  // The same host has rebooted since, so the owner is gone.
  if (owner.bootId !== null && self.bootId !== null && !isSameBoot) return owner.socket;
  if (owner.pidNamespace !== self.pidNamespace) {
    const isAlive = owner.socket === null ? null : await isListening(join(dirname(path), owner.socket));
    if (isAlive === false) return owner.socket;
    const seen =
      isAlive === null
        ? 'in a container whose processes are not visible from here'
        : 'which is running in another container';
    throw inUse(path, `it is held by ${who}, ${seen}`);
  }
  const startTime = processes.startTimeOf(owner.pid);
  if (startTime === undefined) return owner.socket;
  if (startTime !== null && owner.startTime !== null && startTime !== owner.startTime) return owner.socket;
  throw inUse(path, `it is held by ${who}, which is running`);
}

/**
 * Removes the lock of a dead owner. Two processes may find the same dead lock; renaming is atomic, so only one of them
 * gets it. If the other renames the winner's new lock by mistake, it puts it back.
 */
function removeStaleLock(path: string, expected: string): void {
  const aside = temporaryPath(path);
  try {
    renameSync(path, aside);
    const taken = readFileSync(aside, 'utf8');
    if (taken !== expected) linkSync(aside, path);
    unlinkSync(aside);
    if (taken !== expected) throw inUse(path, 'another process has just taken it over');
  } catch (error) {
    if (errnoOf(error) === 'ENOENT' || errnoOf(error) === 'EEXIST') {
      throw inUse(path, 'another process has just taken it over');
    }
    throw dataDirUnusable(path, error);
  }
}

function inUse(path: string, why: string): TuttiError {
  return new TuttiError(
    'DATA_DIR_UNUSABLE',
    `the data directory is in use (${path}): ${why}. Stop that node or choose another CLUSTER_DATA_DIR; if you are sure ` +
      'that no node uses it, remove that file',
    { reason: 'alreadyStarted' },
  );
}

function parseOwner(content: string): LockOwner | null {
  try {
    const owner = JSON.parse(content) as Partial<Record<keyof LockOwner, unknown>> | null;
    if (typeof owner?.pid !== 'number' || typeof owner.host !== 'string') return null;
    const text = (value: unknown): string | null => (typeof value === 'string' ? value : null);
    return {
      pid: owner.pid,
      host: owner.host,
      startTime: text(owner.startTime),
      bootId: text(owner.bootId),
      pidNamespace: text(owner.pidNamespace),
      // Accepts only a name beside the lock, never a path elsewhere.
      socket: /^life-[0-9a-f]+$/.test(text(owner.socket) ?? '') ? text(owner.socket) : null,
    };
  } catch {
    // An unreadable lock names no owner, and the caller refuses.
    return null;
  }
}

/** Returns the processes as the proc(5) file system mounted there reports them. */
export function processesOf(proc: string): ProcessTable {
  return {
    self: () => ({
      pid: process.pid,
      startTime: startTimeOf(proc, process.pid) ?? null,
      bootId: orNull(() => readFileSync(`${proc}/sys/kernel/random/boot_id`, 'utf8').trim()),
      pidNamespace: orNull(() => readlinkSync(`${proc}/self/ns/pid`)),
      host: hostname(),
    }),
    startTimeOf: (pid) => startTimeOf(proc, pid),
  };
}

export const systemProcesses = processesOf('/proc');
