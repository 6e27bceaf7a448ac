import type { StateMachine } from '../../../../../node/src/consensus/member/consensus.ts';
import type { Session } from '../../../../../node/src/consensus/member/sessions/session.ts';
import { Sessions } from '../../../../../node/src/consensus/member/sessions/sessions.ts';
import type { SessionLimits } from '../../../../../node/src/consensus/member/sessions/table.ts';
import type { MemoryMember } from '../memory-cluster.ts';
import { openTrio, type Trio } from '../memory-cluster.ts';

/** A cluster of three whose state machines are wrapped in sessions. */
export interface Client extends Trio {
  readonly machines: Map<string, Sessions<string>>;
  readonly session: (member: MemoryMember, timeoutMs?: number) => Promise<Session<string>>;
}

export async function open(limits?: SessionLimits): Promise<Client> {
  const machines = new Map<string, Sessions<string>>();
  const trio = await openTrio({
    around: (recorder, id) => {
      const sessions = new Sessions<string>(recorder, limits);
      machines.set(id, sessions);
      return sessions as unknown as StateMachine<string>;
    },
  });
  const { cluster } = trio;
  for (const { id, consensus } of cluster.members.values()) machines.get(id)!.serve(consensus);
  const session = async ({ id, consensus }: MemoryMember, timeoutMs = 4_000): Promise<Session<string>> => {
    const opening = machines.get(id)!.open(consensus, { clock: cluster.time.clock, timeoutMs });
    return (await cluster.outcome(opening)) as Session<string>;
  };
  return { ...trio, machines, session };
}

export const bytes = (text: string): Buffer => Buffer.from(text);
