import fc from 'fast-check';
import { depth } from './depth.ts';

// A commit must pass or fail the same way each time, so only a soak run looks for new counterexamples.
if (depth !== 'soak') fc.configureGlobal({ seed: 1 });
