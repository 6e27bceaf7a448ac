import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/**
 * Collects garbage when the process exits. Node.js then waits for V8's compiler threads, and if one of them finds the heap
 * full, it waits forever for the main thread to make room (nodejs/node#54918). Further calls have no effect.
 */
export function avoidExitDeadlock(): void {
  process.off('exit', collectGarbage).on('exit', collectGarbage);
}

function collectGarbage(): void {
  setFlagsFromString('--expose-gc');
  runInNewContext('gc()');
}
