import { isIP } from 'node:net';
import { TuttiError } from '../../lib/errors.ts';
import { nodeIdProblem } from '../../lib/text/names.ts';
import { canonicalHost, formatAddress, parseAddress } from '../../lib/net/address.ts';
import type { ListedPeer } from './transport.ts';

export const defaultClusterPort = 7000;

/** No host or port contains a slash, and a shell does not interpret it. */
const learnerSuffix = '/learner';

/**
 * Parses `CLUSTER_NODES`: "[id=]host[:port][/learner],...". IPv6 addresses are in brackets, and the default port is
 * 7000. Throws SETTINGS_INVALID with the position of every invalid element; `setting` names the source of the text.
 */
export function parseClusterNodes(text: string, setting = 'CLUSTER_NODES'): readonly ListedPeer[] {
  const problems: string[] = [];
  const peers: ListedPeer[] = [];
  const seen = new Map<string, number>();
  for (const [index, element] of text.split(',').entries()) {
    const parsed = parseElement(element.trim());
    const position = `element ${index + 1} ("${element.trim()}")`;
    if (typeof parsed === 'string') {
      problems.push(`${position}: ${parsed}`);
      continue;
    }
    for (const name of [addressKey(parsed.host, parsed.port), ...(parsed.id === null ? [] : [`id "${parsed.id}"`])]) {
      const first = seen.get(name);
      if (first === undefined) seen.set(name, index);
      else problems.push(`${position}: ${name} is already used by element ${first + 1}`);
    }
    peers.push(parsed);
  }
  if (problems.length > 0) throw new TuttiError('SETTINGS_INVALID', `${setting}: ${problems.join('; ')}`);
  return peers;
}

/** Returns "host:port" in the canonical spelling, for comparisons. */
export function addressKey(host: string, port: number): string {
  return formatAddress(canonicalHost(host), port);
}

/** Returns whether two "host:port" texts are the same address, however each is spelled. */
export function isSameAddress(one: string, other: string): boolean {
  const [a, b] = [parseAddress(one, defaultClusterPort), parseAddress(other, defaultClusterPort)];
  if (typeof a === 'string' || typeof b === 'string') return one === other;
  return addressKey(a.host, a.port) === addressKey(b.host, b.port);
}

/**
 * Returns whether two "host:port" texts certainly mean different endpoints: the ports differ, or both hosts are IP
 * addresses and differ. A host name may resolve to any address, so it never counts as different. Neither does an
 * invalid address.
 */
export function areDifferentAddresses(one: string, other: string): boolean {
  const [a, b] = [parseAddress(one, defaultClusterPort), parseAddress(other, defaultClusterPort)];
  if (typeof a === 'string' || typeof b === 'string') return false;
  if (a.port !== b.port) return true;
  const [hostA, hostB] = [canonicalHost(a.host), canonicalHost(b.host)];
  return isIP(hostA) !== 0 && isIP(hostB) !== 0 && hostA !== hostB;
}

function parseElement(element: string): ListedPeer | string {
  if (element === '') return 'is empty';
  const equals = element.indexOf('=');
  const id = equals < 0 ? null : element.slice(0, equals);
  const idProblem = id === null ? null : nodeIdProblem(id);
  if (idProblem !== null) return idProblem;
  const isLearner = element.endsWith(learnerSuffix);
  const address = parseAddress(
    element.slice(equals + 1, isLearner ? -learnerSuffix.length : undefined),
    defaultClusterPort,
  );
  return typeof address === 'string' ? address : { id, ...address, ...(isLearner && { isLearner }) };
}
