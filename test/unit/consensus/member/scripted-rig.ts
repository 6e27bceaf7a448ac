import type { Consensus, ConsensusEvent } from '../../../../node/src/consensus/member/consensus.ts';
import { openAround } from '../../../../node/src/consensus/member/open-consensus.ts';
import type { ConsensusOptions } from '../../../../node/src/consensus/member/options.ts';
import { defaultRaftLimits } from '../../../../node/src/consensus/member/options.ts';
import { silentLog } from '../../../../node/src/lib/log.ts';
import type { Effects } from '../../../../node/src/consensus/raft/core.ts';
import { timingProfiles } from '../../../../node/src/consensus/raft/types.ts';
import type { PeerIdentity } from '../../../../node/src/consensus/transport/transport.ts';
import { bare } from '../../../support/observed.ts';
import { ManualTime } from './manual-time.ts';
import { heartbeat, ManualStore, peer, Recorder, RecordingTransport, ScriptedCore } from './test-doubles.ts';

export interface Rig {
  readonly time: ManualTime;
  readonly core: ScriptedCore;
  readonly store: ManualStore;
  readonly transport: RecordingTransport;
  readonly machine: Recorder;
  readonly consensus: Consensus<string>;
  readonly events: ConsensusEvent[];
  /** The identity that the handshake would send for this node. */
  readonly identity: () => PeerIdentity;
  /** Makes the core step with these effects. */
  readonly step: (effects: Partial<Effects>) => void;
}

/** A member around a scripted core on node "a". */
export async function openRig(
  overrides: Partial<ConsensusOptions<string>> & {
    core?: ScriptedCore;
    createCore?: () => ScriptedCore;
    store?: ManualStore;
  } = {},
): Promise<Rig> {
  const { core = new ScriptedCore(), createCore = () => core, store = new ManualStore(), ...options } = overrides;
  const time = new ManualTime();
  const transport = new RecordingTransport();
  const machine = new Recorder();
  let identity!: () => PeerIdentity;
  const consensus = await openAround<string>(createCore, {
    self: {
      nodeId: 'a',
      incarnation: 'disk-of-a',
      session: 'a-1',
      region: 'r',
      apiAddress: '',
      electionPriority: 0,
      isLearner: false,
    },
    listedSize: 3,
    store,
    stateMachine: machine,
    timings: timingProfiles.lan,
    limits: defaultRaftLimits,
    clock: time.clock,
    defer: time.defer,
    random: () => 0.5,
    log: silentLog,
    proposedClusterId: 'c',
    transport: (self) => {
      identity = self;
      return transport;
    },
    ...options,
  });
  const events: ConsensusEvent[] = [];
  consensus.subscribe(
    (event) => events.push(bare(event)),
    ({ kind }) => !['started', 'stopped', 'appended', 'committed', 'quorum', 'health'].includes(kind),
  );
  time.runDeferred();
  const step = (effects: Partial<Effects>): void => {
    core.next = effects;
    transport.handlers.onFrame(peer('b'), { kind: 'raft', message: { ...heartbeat(0), from: 'b', to: 'a' } });
  };
  return { time, core, store, transport, machine, consensus, events, identity, step };
}
