// Loaded into tutti and its generators, this notes the long turns of their event loops. The query of this module's URL
// names the file for them.
import { appendFileSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';

export interface Pause {
  /** The control is a process that does nothing, so only the machine can delay it. */
  readonly thread: 'main' | 'generator' | 'control';
  readonly atUnixMs: number;
  /**
   * The time between two ticks of a timer. Except for the control, it is the thread's own processor time, which leaves out
   * its waits for a core.
   */
  readonly ms: number;
}

const query = new URL(import.meta.url).searchParams;
const partOfTutti = process.send === undefined ? 'main' : 'generator';
const thread = process.argv[1] === 'control' ? 'control' : partOfTutti;
let beforeMs = Infinity;

function tick(): void {
  const { user, system } = process.threadCpuUsage();
  const usedMs = thread === 'control' ? performance.now() : (user + system) / 1_000;
  const pause: Pause = { thread, atUnixMs: Date.now(), ms: usedMs - beforeMs };
  if (pause.ms > (thread === 'control' ? 20 : 5)) appendFileSync(query.get('file')!, `${JSON.stringify(pause)}\n`);
  beforeMs = usedMs;
}

if (isMainThread) setInterval(tick, thread === 'generator' ? Number(query.get('generatorTickMs')) : 4).unref();
