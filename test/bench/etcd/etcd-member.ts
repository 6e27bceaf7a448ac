import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { endWithUs } from '../../support/end-with-us.ts';
import { findProgram } from '../../support/find-program.ts';

export interface EtcdOptions {
  readonly ids: readonly string[];
  /** The members listen for peers from this port on, and for clients from ten ports higher. */
  readonly firstPort: number;
  readonly directory: string;
  readonly heartbeatMs: number;
  readonly electionTimeoutMs: number;
}

/** Returns the path of Debian's etcd-server (3.4). Rejects if it is not installed. */
export async function findEtcd(): Promise<string> {
  const etcd = await findProgram('etcd');
  if (etcd === null) throw new Error('etcd is not on the PATH: apt-get install etcd-server');
  return etcd;
}

export const clientPortOf = ({ firstPort }: EtcdOptions, at: number): number => firstPort + 10 + at;
export const clientUrlOf = (options: EtcdOptions, at: number): string =>
  `http://127.0.0.1:${clientPortOf(options, at)}`;

/** Starts the member with this index in `ids`. */
export function spawnEtcd(etcd: string, options: EtcdOptions, at: number): ChildProcess {
  const { ids, firstPort, directory, heartbeatMs, electionTimeoutMs } = options;
  const peerUrl = (place: number): string => `http://127.0.0.1:${firstPort + place}`;
  const flags = {
    name: ids[at]!,
    'data-dir': join(directory, ids[at]!),
    'initial-cluster': ids.map((id, place) => `${id}=${peerUrl(place)}`).join(','),
    'listen-peer-urls': peerUrl(at),
    'initial-advertise-peer-urls': peerUrl(at),
    'listen-client-urls': clientUrlOf(options, at),
    'advertise-client-urls': clientUrlOf(options, at),
    'heartbeat-interval': String(heartbeatMs),
    'election-timeout': String(electionTimeoutMs),
  };
  const words = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
  return endWithUs(spawn(etcd, words, { stdio: 'ignore' }));
}

export interface EtcdStatus {
  readonly leads: boolean;
  readonly term: number;
  /** The index of the last entry in its log. */
  readonly raftIndex: string;
}

/** Rejects while the member does not answer. */
export async function etcdStatus(url: string): Promise<EtcdStatus> {
  const answer = await fetch(`${url}/v3/maintenance/status`, { method: 'POST', body: '{}' });
  const status = (await answer.json()) as Record<'leader' | 'raftIndex' | 'raftTerm', string> & {
    readonly header: { readonly member_id: string };
  };
  const { leader, raftIndex, raftTerm, header } = status;
  return { leads: leader === header.member_id, term: Number(raftTerm), raftIndex };
}
