import type { SimulatedDisk } from '../../unit/consensus/storage/disk/simulated-disk.ts';
import { decodeSnapshotFile } from '../../support/memory-stores/decode-snapshot-file.ts';
import { seedOf } from '../../../node/src/consensus/storage/wal/frame.ts';
import { sectorBytes } from '../../../node/src/consensus/storage/wal/layout.ts';
import { emptyReplay, replayRecords, type Replay } from '../../../node/src/consensus/storage/wal/records.ts';
import { scanSegment } from '../../../node/src/consensus/storage/wal/scan.ts';
import { decodeSegmentHeader, type SegmentHeader } from '../../../node/src/consensus/storage/wal/segment-header.ts';
import { emptyHardState, type LogPosition } from '../../../node/src/consensus/raft/types.ts';
import { require, SafetyViolation } from '../checks/checks.ts';
import { DurableState } from '../world/disk.ts';

const readable = 'what is durable can be read';

type Files = SimulatedDisk['durableFiles'];

interface Segment {
  readonly path: string;
  readonly header: SegmentHeader;
  readonly file: { readonly durable: Uint8Array };
  /** The content at the last check, and how many of its frames have been replayed. */
  seen: Uint8Array | null;
  frames: number;
}

/**
 * What a start would find if the power failed now, read from the bytes that are durable. This is needed at each
 * promise, commit and sync, so it reads everything only when files have come or gone, and otherwise only what was
 * written since. DiskChecks verifies that the stores find the same at each start.
 */
export class DurableDisk {
  readonly simulated: SimulatedDisk;
  readonly #joins: boolean;
  #files: Files | null = null;
  #segments: Segment[] = [];
  #log: Replay = emptyReplay(undefined);
  readonly #state = new FoundState();

  /** `joins`: a node that starts on this disk knows that there is a cluster. */
  constructor(simulated: SimulatedDisk, joins: boolean) {
    this.simulated = simulated;
    this.#joins = joins;
  }

  get durable(): DurableState {
    const files = this.simulated.durableFiles;
    if (files !== this.#files) this.#list(files);
    for (const segment of this.#segments) if (segment.seen !== segment.file.durable) this.#replay(segment);
    const { base } = this.#log;
    require(base.term !== null, readable, `the log before entry ${base.index + 1} is missing`);
    return Object.assign(this.#state, this.#log);
  }

  #list(files: Files): void {
    this.#files = files;
    this.#segments = [...files]
      .filter(([path]) => path.endsWith('.wal'))
      .map(([path, file]) => ({ path, file, header: headerOf(path, file.durable), seen: null, frames: 0 }))
      .sort((a, b) => a.header.ordinal - b.header.ordinal);
    this.#log = emptyReplay(this.#segments[0]?.header);
    this.#log.hardState = { ...emptyHardState, foundedElsewhere: this.#joins };
    const newest = [...files.keys()]
      .filter((path) => path.endsWith('.snapshot'))
      .sort()
      .at(-1);
    this.#state.snapshot = newest === undefined ? null : snapshotOf(newest, files.get(newest)!.durable);
  }

  #replay(segment: Segment): void {
    const { path, header, file } = segment;
    // Copied, because reading a frame may change it.
    const { batches, tail } = scanSegment(Buffer.from(file.durable), seedOf(header.id), header.firstSequence);
    require(typeof tail === 'string', readable, `${path}: ${JSON.stringify(tail)}`);
    for (const { payload } of batches.slice(segment.frames)) {
      const wrong = replayRecords(payload, this.#log);
      require(wrong === null, readable, `${path}: ${wrong}`);
    }
    Object.assign(segment, { seen: file.durable, frames: batches.length });
  }
}

function headerOf(path: string, file: Uint8Array): SegmentHeader {
  const header = decodeSegmentHeader(Buffer.from(file.subarray(0, sectorBytes)));
  if ('what' in header) throw new SafetyViolation(readable, `${path}: ${header.what}`);
  return header;
}

function snapshotOf(path: string, file: Uint8Array): DurableState['snapshot'] {
  const found = decodeSnapshotFile(Buffer.from(file));
  if ('what' in found) throw new SafetyViolation(readable, `${path}: ${found.what}`);
  return { metadata: found.metadata, entries: [] };
}

/**
 * Its snapshots cover applied entries, and all for one position are the same file, so they contain everything committed
 * up to there.
 */
class FoundState extends DurableState {
  override holds(place: LogPosition): boolean {
    return place.index <= (this.snapshot?.metadata.index ?? 0) || super.holds(place);
  }
}
