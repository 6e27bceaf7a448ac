import { flushCompileCache } from 'node:module';
import fc from 'fast-check';
import { beforeAll } from 'vitest';
import { depth } from './depth.ts';

// A commit must pass or fail the same way each time, so only a soak run looks for new counterexamples.
if (depth !== 'soak') fc.configureGlobal({ seed: 1 });

// Node.js saves compiled code only at the exit, which is too late for the other workers and for this file's threads.
beforeAll(() => flushCompileCache());
