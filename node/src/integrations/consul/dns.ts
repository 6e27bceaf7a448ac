import { type Packet, RECURSION_DESIRED, streamDecode, streamEncode } from 'dns-packet';
import { connect } from 'node:net';
import { TuttiError } from '../../lib/errors.ts';
import type { HostAndPort } from '../../lib/net/address.ts';
import { sharedLookup } from '../../lib/net/shared-lookup.ts';

const domain = 'consul';
const timeoutMs = 2_000;
/** The response begins with its length, in two bytes. */
const lengthBytes = 2;

export interface DnsServer {
  readonly host: string;
  readonly port: number;
}

/**
 * Returns the healthy instances of the service that have this tag, as Consul's DNS lists them. Uses TCP, because Consul
 * truncates long responses over UDP without saying so. Rejects with CONSUL_FAILED.
 */
export async function instancesByDns(
  server: DnsServer,
  service: { readonly name: string; readonly tag: string },
  signal: AbortSignal,
): Promise<readonly HostAndPort[]> {
  const timeout = AbortSignal.timeout(timeoutMs);
  try {
    const name = `${service.tag}.${service.name}.service.${domain}`;
    return instancesIn(await ask(server, name, AbortSignal.any([timeout, signal])));
  } catch (thrown) {
    const why = timeout.aborted ? `no response within ${timeoutMs / 1000} s` : TuttiError.from(thrown).message;
    throw new TuttiError('CONSUL_FAILED', `Consul's DNS (CONSUL_DNS), over TCP: ${why}`, { cause: thrown });
  }
}

/** Sends a query for SRV records on a connection of its own. */
async function ask({ host, port }: DnsServer, name: string, signal: AbortSignal): Promise<Packet> {
  const socket = connect({ host, port, signal, lookup: sharedLookup });
  // Each connection carries only one query, so any id will do.
  const query: Packet = { type: 'query', id: 1, flags: RECURSION_DESIRED, questions: [{ type: 'SRV', name }] };
  socket.write(streamEncode(query));
  let received = Buffer.alloc(0);
  // The end of the loop closes the connection.
  for await (const chunk of socket as AsyncIterable<Buffer>) {
    received = Buffer.concat([received, chunk]);
    if (received.length >= lengthBytes && received.length >= lengthBytes + received.readUInt16BE(0))
      return streamDecode(received);
  }
  throw new Error('it closed the connection without a response, as Consul does if the address of a node is invalid');
}

function instancesIn(packet: Packet): readonly HostAndPort[] {
  const { answers = [], additionals = [] } = packet;
  const { rcode } = packet as Packet & { readonly rcode: string };
  if (rcode === 'NXDOMAIN') return [];
  if (rcode !== 'NOERROR') throw new Error(`it responded with ${rcode}`);
  const addresses = new Map(
    additionals.flatMap((record) =>
      record.type === 'A' || record.type === 'AAAA' ? [[record.name, record.data]] : [],
    ),
  );
  return answers.flatMap((record) => {
    if (record.type !== 'SRV') return [];
    const { target, port } = record.data;
    const host = addresses.get(target);
    // A name outside Consul's domain is a host name that a node has registered. Consul does not resolve it, but the
    // system may.
    if (host === undefined && target.endsWith(`.${domain}`)) throw new Error(`it gave no address for ${target}`);
    return [{ host: host ?? target, port }];
  });
}
