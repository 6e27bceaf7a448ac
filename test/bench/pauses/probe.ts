// Loaded into tutti and its generators, this notes the long turns of their event loops. The query of this module's URL
// names the file for them.
import { appendFileSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';

export interface Pause {
  readonly thread: 'main' | 'generator';
  readonly atUnixMs: number;
  /** The thread's own processor time between two ticks of a timer, which leaves out its waits for a core. */
  readonly ms: number;
}

const query = new URL(import.meta.url).searchParams;
const thread = process.send === undefined ? 'main' : 'generator';
let beforeMs = Infinity;

function tick(): void {
  const { user, system } = process.threadCpuUsage();
  const usedMs = (user + system) / 1_000;
  const pause: Pause = { thread, atUnixMs: Date.now(), ms: usedMs - beforeMs };
  if (pause.ms > 5) appendFileSync(query.get('file')!, `${JSON.stringify(pause)}\n`);
  beforeMs = usedMs;
}

if (isMainThread) setInterval(tick, thread === 'main' ? 4 : Number(query.get('generatorTickMs'))).unref();
