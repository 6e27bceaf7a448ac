import type { ChildProcess } from 'node:child_process';

const remedies: Readonly<Record<string, string>> = {
  EMFILE: 'raise the hard limit of ulimit -n',
  ENFILE: 'raise fs.file-max, or kern.maxfiles on macOS',
  ENOSPC: 'free some disk space',
  EDQUOT: 'free some disk space',
};

/** Returns the message and the remedy if this machine has run out of open files or disk space, and otherwise null. */
export function describeLimit(thrown: unknown): string | null {
  if (!(thrown instanceof Error)) return null;
  const remedy = remedies[(thrown as NodeJS.ErrnoException).code ?? ''];
  return remedy === undefined ? describeLimit(thrown.cause) : `${thrown.message}; ${remedy}`;
}

/** Returns what `spawn` has returned. Throws EMFILE if it lacks the streams that its type promises. */
export function withStreams<Child extends ChildProcess>(child: Child, name: string): Child {
  // Node.js leaves them out only when no descriptor was left, and would report that too late for the caller.
  if ((child.stdio as unknown) !== undefined) return child;
  child.on('error', () => undefined);
  throw Object.assign(new Error(`cannot start ${name}: too many open files`), { code: 'EMFILE' });
}
