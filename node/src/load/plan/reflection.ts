/** Checking the calls of a plan against definitions that arrive only with the run. */

export { similarMethod } from './grpc/call-rules.ts';
export { callProblems, typesInAnyOf } from './grpc/reflected-rules.ts';
