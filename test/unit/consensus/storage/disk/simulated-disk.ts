import type { Disk, DiskFile, Writes } from '../../../../../node/src/consensus/storage/disk/disk.ts';

const sectorBytes = 512;

interface Inode {
  /** What a read sees: the page cache. */
  live: Uint8Array;
  /** What certainly survives a power cut. */
  durable: Uint8Array;
  /** Written since the last sync. Like on Linux, a failed sync marks it as written too. */
  pending: Write[];
}

interface Write {
  readonly position: number;
  readonly bytes: Uint8Array;
}

type NameChange = { set: string; inode: Inode; was?: string } | { remove: string };

export type DiskOperation =
  | 'create'
  | 'write'
  | 'datasync'
  | 'rename'
  | 'unlink'
  | 'syncDirectory'
  | 'list'
  | 'read'
  | 'freeBytes';

/**
 * A disk in memory that behaves as badly as a real one may. At a power cut, unsynced data is lost or survives sector by
 * sector in any order, and names are lost or kept in the order of their changes. Any operation can be made to fail.
 */
export class SimulatedDisk implements Disk {
  readonly #names = new Map<string, Inode>();
  #durableNames = new Map<string, Inode>();
  #pendingNames: NameChange[] = [];
  readonly #trace: { operation: DiskOperation; path: string }[] = [];
  /** The number of operations that changed something so far. */
  operations = 0;
  /** The size of the longest single read. */
  longestReadBytes = 0;
  /** The number of the changing operation during which the power fails; null for never. */
  powerCutAt: number | null = null;
  /** Bytes on the whole disk. A write that needs more stores what fits and fails with ENOSPC. */
  capacityBytes = Number.POSITIVE_INFINITY;
  /** Called before each operation, which throws the error that this returns. */
  fault: (operation: DiskOperation, path: string) => Error | null = () => null;
  /** Awaited during each sync, so that a test can delay it. */
  syncGate: (operation: 'datasync' | 'syncDirectory') => Promise<void> = () => Promise.resolve();
  /** Called when more has become durable. */
  onSynced: () => void = () => undefined;

  get trace(): readonly { operation: DiskOperation; path: string }[] {
    return this.#trace;
  }

  get hasPower(): boolean {
    return this.powerCutAt === null || this.operations < this.powerCutAt;
  }

  /** What certainly survives a power cut: another map once names have changed, other bytes once a file has. */
  get durableFiles(): ReadonlyMap<string, { readonly durable: Uint8Array }> {
    return this.#durableNames;
  }

  /** The names of the files, as the running system sees them. */
  names(): string[] {
    return [...this.#names.keys()].sort();
  }

  contents(path: string): Uint8Array {
    return this.#inode(path).live;
  }

  /** Adds a file as if it had always been there, or removes it. */
  place(path: string, bytes: Uint8Array | null): void {
    this.#names.delete(path);
    this.#durableNames.delete(path);
    if (bytes === null) return;
    const inode = { live: bytes.slice(), durable: bytes.slice(), pending: [] };
    this.#names.set(path, inode);
    this.#durableNames.set(path, inode);
  }

  /**
   * Returns the disk as the next start finds it. `random` decides which unsynced data survived: 0 means none, anything
   * just below 1 means all.
   */
  afterPowerCut(random: () => number): SimulatedDisk {
    const next = new SimulatedDisk();
    const names = new Map(this.#durableNames);
    const kept = Math.floor(random() * (this.#pendingNames.length + 1));
    for (const change of this.#pendingNames.slice(0, kept)) applyChange(names, change);
    for (const [path, inode] of names) next.place(path, survivors(inode, random));
    return next;
  }

  /** Returns the same disk after SIGKILL: the page cache outlives the process. */
  afterKill(): SimulatedDisk {
    const next = new SimulatedDisk();
    for (const [path, inode] of this.#names) {
      const copy = { live: inode.live.slice(), durable: inode.durable.slice(), pending: [...inode.pending] };
      next.#names.set(path, copy);
      if (this.#durableNames.has(path)) next.#durableNames.set(path, copy);
      else next.#pendingNames.push({ set: path, inode: copy });
    }
    return next;
  }

  async list(directory: string): Promise<string[]> {
    await this.#before('list', directory);
    const prefix = `${directory}/`;
    return [...this.#names.keys()].filter((path) => path.startsWith(prefix)).map((path) => path.slice(prefix.length));
  }

  async freeBytes(directory: string): Promise<number> {
    await this.#before('freeBytes', directory);
    return Math.max(0, this.capacityBytes - this.#usedBytes());
  }

  async open(path: string, mode: 'create' | 'existing', writes: Writes = 'cached'): Promise<DiskFile> {
    if (mode === 'existing') return this.#file(this.#inode(path), writes);
    const inode: Inode = { live: new Uint8Array(), durable: new Uint8Array(), pending: [] };
    await this.#change('create', path, () => {
      if (this.#names.has(path)) throw errno('EEXIST', path);
      this.#rename({ set: path, inode });
    });
    return this.#file(inode, writes);
  }

  async rename(from: string, to: string): Promise<void> {
    await this.#change('rename', to, () => this.#rename({ set: to, inode: this.#inode(from), was: from }));
  }

  async unlink(path: string): Promise<void> {
    await this.#change('unlink', path, () => {
      this.#inode(path);
      this.#rename({ remove: path });
    });
  }

  async syncDirectory(directory: string): Promise<void> {
    await this.#sync('syncDirectory', directory, () => {
      this.#durableNames = new Map(this.#names);
      this.#pendingNames = [];
    });
  }

  #file(inode: Inode, writes: Writes): DiskFile {
    // Uses the file's current name, not the one it was opened under.
    const path = (): string => [...this.#names].find(([, other]) => other === inode)?.[0] ?? '(unlinked)';
    const datasync = async (): Promise<void> => {
      try {
        await this.#sync('datasync', path(), () => {
          inode.durable = inode.pending.reduce(written, inode.durable.slice());
          inode.pending = [];
        });
      } catch (error) {
        if (this.hasPower) inode.pending = [];
        throw error;
      }
    };
    return {
      size: () => Promise.resolve(inode.live.length),
      read: async (target, position) => {
        await this.#before('read', path());
        const part = inode.live.subarray(position, position + target.length);
        target.set(part);
        this.longestReadBytes = Math.max(this.longestReadBytes, target.length);
        return part.length;
      },
      write: async (bytes, position) => {
        await this.#change('write', path(), () => {
          const room = this.capacityBytes - this.#usedBytes() + inode.live.length - position;
          const taken = bytes.slice(0, Math.max(0, Math.min(bytes.length, room)));
          inode.pending.push({ position, bytes: taken });
          inode.live = overwrite(inode.live, position, taken);
          if (taken.length < bytes.length) throw errno('ENOSPC', path());
        });
        if (writes === 'through') await datasync();
      },
      datasync,
      close: () => Promise.resolve(),
    };
  }

  /** Applies a change to memory at once and to the medium later, so that a power cut can catch it half done. */
  async #change(operation: DiskOperation, path: string, effect: () => void): Promise<void> {
    await this.#before(operation, path);
    this.operations += 1;
    effect();
    if (!this.hasPower) throw errno('EIO', `${path} (no power)`);
  }

  async #sync(operation: 'datasync' | 'syncDirectory', path: string, effect: () => void): Promise<void> {
    await this.#before(operation, path);
    this.operations += 1;
    if (!this.hasPower) throw errno('EIO', `${path} (no power)`);
    await this.syncGate(operation);
    effect();
    this.onSynced();
  }

  async #before(operation: DiskOperation, path: string): Promise<void> {
    await Promise.resolve();
    if (!this.hasPower) throw errno('EIO', `${path} (no power)`);
    const fault = this.fault(operation, path);
    this.#trace.push({ operation, path });
    if (fault) throw fault;
  }

  #rename(change: NameChange): void {
    applyChange(this.#names, change);
    this.#pendingNames.push(change);
  }

  #inode(path: string): Inode {
    const inode = this.#names.get(path);
    if (!inode) throw errno('ENOENT', path);
    return inode;
  }

  #usedBytes(): number {
    return [...this.#names.values()].reduce((sum, inode) => sum + inode.live.length, 0);
  }
}

/** Waits until nothing can continue without a further event. */
export async function settle(disk: SimulatedDisk): Promise<void> {
  for (let before = -1; before !== disk.trace.length;) {
    before = disk.trace.length;
    for (let turn = 0; turn < 50; turn += 1) await Promise.resolve();
  }
}

export function errno(code: string, path: string): Error {
  return Object.assign(new Error(`${code}: ${path}`), { code });
}

function applyChange(names: Map<string, Inode>, change: NameChange): void {
  if ('remove' in change) {
    names.delete(change.remove);
    return;
  }
  if (change.was !== undefined) names.delete(change.was);
  names.set(change.set, change.inode);
}

const written = (content: Uint8Array, { position, bytes }: Write): Uint8Array => overwrite(content, position, bytes);

function overwrite(content: Uint8Array, position: number, bytes: Uint8Array): Uint8Array {
  const grown = content.length >= position + bytes.length ? content : new Uint8Array(position + bytes.length);
  if (grown !== content) grown.set(content);
  grown.set(bytes, position);
  return grown;
}

/** Each sector of each unsynced write survives or not, independently (scenario W3). */
function survivors(inode: Inode, random: () => number): Uint8Array {
  let content: Uint8Array = inode.durable.slice();
  for (const { position, bytes } of inode.pending) {
    for (let at = 0; at < bytes.length;) {
      const end = Math.min(bytes.length, at + sectorBytes - ((position + at) % sectorBytes));
      if (random() >= 0.5) content = overwrite(content, position + at, bytes.subarray(at, end));
      at = end;
    }
  }
  return content;
}
