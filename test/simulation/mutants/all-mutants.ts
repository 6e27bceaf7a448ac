import { boundMutants } from './bound-mutants.ts';
import { electionMutants } from './election-mutants.ts';
import { leadershipMutants } from './leadership-mutants.ts';
import { logMutants } from './log-mutants.ts';
import { membershipMutants } from './membership-mutants.ts';
import { messageMutants } from './message-mutants.ts';
import { readMutants } from './read-mutants.ts';
import { snapshotMutants } from './snapshot-mutants.ts';

/** All known bugs of the core that the simulator must find. */
export const allMutants = [
  ...electionMutants,
  ...logMutants,
  ...readMutants,
  ...membershipMutants,
  ...snapshotMutants,
  ...boundMutants,
  ...messageMutants,
  ...leadershipMutants,
];
