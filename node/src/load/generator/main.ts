import { readFileSync } from 'node:fs';
import { avoidExitDeadlock } from '../../lib/process/exit-deadlock.ts';
import { loadGeneratorCode } from './module-code.ts';
import type { ToGenerator } from './messages.ts';

/**
 * The main module of a generator process. An agent spawns it with an IPC channel in `advanced` serialization. It loads
 * its code from stdin, or from disk if stdin is empty. On an internal error it sends `fault` and exits with 1. When the
 * channel closes, it exits with 0 at once, even in the middle of a run.
 */
const send = process.send?.bind(process);
if (send === undefined) {
  process.stderr.write(
    'this program needs an IPC channel; tutti starts it during a run, so do not start it yourself\n',
  );
  process.exit(1);
}

// Ctrl-C, timeout(1), systemd and a closing terminal signal every process, but the agent decides when its generators
// end. Loading the rest of the code takes long enough for a signal to arrive, so these handlers come first.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGBREAK'] as const) process.on(signal, () => undefined);

// Node.js defines these two by getters, which the compiler cannot inline, and each request reads them several times.
for (const name of ['Buffer', 'performance'] as const)
  Object.defineProperty(globalThis, name, { value: globalThis[name], writable: true });

const code = readFileSync(0, 'utf8');
if (code !== '') loadGeneratorCode(code);
const { MessageHandler } = await import('./message-handler.ts');
const { limitBlocking } = await import('../../lib/work-limit.ts');
limitBlocking();
const generator = new MessageHandler((message) => send(message));

function fault(thrown: unknown): void {
  const message = thrown instanceof Error ? (thrown.stack ?? thrown.message) : String(thrown);
  // Wait for the message to be written, but not for long: a full pipe must not keep a broken generator alive.
  setTimeout(() => process.exit(1), 500);
  send!({ kind: 'fault', message }, () => process.exit(1));
}

avoidExitDeadlock();
process.on('disconnect', () => process.exit(0));
// The channel may have closed while the code was loading.
if (!process.connected) process.exit(0);
process.on('uncaughtException', fault);
process.on('unhandledRejection', fault);
process.on('message', (message: ToGenerator) => generator.receive(message));
