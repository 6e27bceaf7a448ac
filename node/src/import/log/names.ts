import type { SourceName } from './entry.ts';

/** Also an address with a port, a list of addresses, and a name that spells one, as ip-192-0-2-7 does. 18:00:00 is none. */
export const address =
  /(?:^|\D)\d{1,3}(?:[.-]\d{1,3}){3}(?!\d)|^(?!\[?\d\d?:\d\d:\d\d(?![\da-f:]))\[?[\da-f]*:[\da-f]*:|^unix:/i;
/** Only such texts are printed, so a name has nothing that a terminal or a shell interprets. */
const plainName = /^\w[\w./-]{0,252}(?::\d+|\.\d+\.\w+@[\w.-]+)?$/;
const id = /^[\d./-]+[mnu]?s?$|^[\da-f-]{16,}$|^(?=.*\d)[a-z\d]{20,}$/i;
/** A user may be called ann.smith, so two labels count only with a usual ending. */
export const hostName =
  /^[a-z\d-]+(?:(?:\.[a-z\d-]+){2,}|\.(?:[a-z]{2}|com|net|org|app|dev|info|cloud|shop|local|internal|example|test))$|^[a-z][\w.-]*:\d+$/i;

/** Returns whether a text could name a container, a machine or a service. */
export const isName = (text: string): boolean => plainName.test(text) && !id.test(text) && !address.test(text);

const surelyHost =
  /\.(?:com|net|org|edu|gov|io|app|dev|info|cloud|shop|lan|local|internal|example|test)$|\..+\.[a-z]{2}$|\d\.|:\d+$|^_$|localhost$/i;

/** Returns whether a name in the place of a host could as well be a user's, as wei.li and ann could, but not web1. */
export const mayBeUser = (name: string): boolean => !surelyHost.test(name) && (name.includes('.') || !/\d/.test(name));

/** ingress-nginx names a service by its namespace, its name and its port. */
export const ingressService = /^[a-z][a-z\d]*-[a-z\d-]+-(?:\d+|https?)$/;
/** Traefik adds where it has found a service, as in shop@docker. */
const traefikService = /^[a-z][\w-]*@[a-z-]+$/i;

/** Returns whether a text has the form of a host or a service, which a referer or a user agent does not have. */
export const looksLikeSite = (text: string): boolean =>
  hostName.test(text) || ingressService.test(text) || traefikService.test(text);

/** Returns whether the text in a quoted field could tell one site from another. A user agent such as curl/8 cannot. */
export const isQuotedName = (text: string): boolean =>
  (isName(text) && !text.includes('/')) || traefikService.test(text);

const keyOf = (words: string): RegExp => new RegExp(`(?:${words})(?:[_.-]?(?:name|id))?=$`, 'i');
const writerKey = keyOf('container|pod|node|instance|machine|hostname|source|replica');
const serviceKey = keyOf('service|svc|upstream|backend|server|host|domain|site|app|namespace|ingress|pool|cluster|env');
const clientKey = /user|client|remote|forward|cookie|refer/i;

/** Returns what a field such as `pod=` names. Null for any other key, because it could be that of a user. */
export function kindOfKey(key: string): SourceName['kind'] | null {
  if (clientKey.test(key)) return null;
  return writerKey.test(key) ? 'writer' : serviceKey.test(key) ? 'service' : null;
}

/** What Kubernetes, Swarm, Compose, logrotate or a person adds to the name that all replicas share. */
const replicaEnding =
  /-(?=[a-z]*\d)[a-z\d]{5,10}-[a-z\d]{5}$|(?:-[b-df-hj-np-tv-xz2-9]{5,10}){1,2}$|\.\d+\.\w+@.*|[-_.]?\d+(?:\.gz$|$|(?=\.[a-z]))/;

/** Returns the name that a source shares with its replicas, such as web for web-2. */
export const familyOf = ({ name, kind }: Pick<SourceName, 'name' | 'kind'>): string =>
  (kind === 'writer' && name.replace(replicaEnding, '')) || name;
