import { TuttiError } from '../../../node/src/lib/errors.ts';
import type { Session } from '../../../node/src/consensus/member/sessions/session.ts';
import type { WholeCluster } from './cluster.ts';
import type { MemberProcess } from './process.ts';

/** The codes with which `Session.apply` rejects when the command did not take effect. */
const refusals: readonly string[] = ['NO_LEADER', 'NOT_LEADER', 'BUSY', 'SHUTTING_DOWN', 'SESSION_EXPIRED'];
/** Per member. Each session has several commands pending, which overtake one another. */
const maxSessions = 3;
/** Some time out during an election, others outlast it. */
const timeoutsMs = [150, 3_000];

/** Clients with sessions, each in the process of its member and gone with it. */
export class SessionClients {
  readonly #cluster: WholeCluster;
  readonly #sessions = new Map<MemberProcess, Session<number>[]>();
  #commands = 0;

  constructor(cluster: WholeCluster) {
    this.#cluster = cluster;
  }

  act(): void {
    const { alive, world } = this.#cluster;
    const process = world.random.pick(alive);
    const sessions = this.#sessions.get(process) ?? [];
    this.#sessions.set(process, sessions);
    if (sessions.length === 0 || (sessions.length < maxSessions && world.random.chance(0.1))) {
      return this.#open(process, sessions);
    }
    this.#apply(process, sessions, world.random.pick(sessions));
  }

  #open(process: MemberProcess, sessions: Session<number>[]): void {
    const { counts, failures, world, pending } = this.#cluster;
    const random = (count: number): Uint8Array => Uint8Array.from({ length: count }, () => world.random.next() * 256);
    const options = { clock: process.clock!, timeoutMs: world.random.pick(timeoutsMs), random };
    const opened = process.sessions.open(process.consensus!, options);
    pending.watch('opening a session', process.consensus, opened).then(
      (session) => {
        counts.sessions += 1;
        sessions.push(session);
      },
      (error: unknown) => {
        if (!(error instanceof TuttiError)) failures.push(`opening a session failed with ${String(error)}`);
      },
    );
  }

  /** The result is the command's position in the list from the one time it ran. */
  #apply(process: MemberProcess, sessions: Session<number>[], session: Session<number>): void {
    const { counts, failures, pending } = this.#cluster;
    const command = `session-${process.parts.id}-${++this.#commands}`;
    pending.watch('a command of a session', process.consensus, session.apply(Buffer.from(command))).then(
      (place) => {
        if (!process.isAlive) return this.#cluster.told(command, 'unknown');
        const found = process.machine.applied[place - 1];
        if (found !== command) failures.push(`the result of ${command} is that of ${String(found)}`);
        this.#cluster.acknowledge(command);
      },
      (error: unknown) => {
        if (!(error instanceof TuttiError)) failures.push(`${command} failed with ${String(error)}`);
        const { code } = TuttiError.from(error);
        if (code === 'SESSION_EXPIRED' && sessions.includes(session)) {
          counts.expired += 1;
          sessions.splice(sessions.indexOf(session), 1);
        }
        this.#cluster.told(command, process.isAlive && refusals.includes(code) ? 'refused' : 'unknown');
      },
    );
  }
}
