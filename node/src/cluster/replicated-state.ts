import type { CommandResult } from './state/commands.ts';
import { newestFormat } from './state/formats.ts';
import { apply, decodeCommand, initialState } from './state/reducer/reducer.ts';
import { decodeSnapshot, snapshotPieces } from './state/snapshot.ts';
import type { ClusterState } from './state/state.ts';
import type { Formats, StateMachine } from '../consensus/index.ts';

/** This node's replica of the cluster state, with the reducer as the state machine for the consensus. */
export interface ReplicatedState {
  readonly stateMachine: StateMachine<CommandResult>;
  state(): ClusterState;
  formats(): Formats;
}

export function createReplicatedState(): ReplicatedState {
  let state = initialState;
  return {
    stateMachine: {
      apply(command, at) {
        const applied = apply(state, decodeCommand(command, at.index), at);
        state = applied.state;
        return applied.result;
      },
      snapshot: () => snapshotPieces(state),
      restore(snapshot) {
        state = decodeSnapshot(snapshot);
      },
    },
    state: () => state,
    formats: () => ({ readable: newestFormat, needed: state.format }),
  };
}
