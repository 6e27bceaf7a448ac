import { detach } from '../../lib/text/detach.ts';
import type { SourceName } from './entry.ts';
import { address, hostName, kindOfKey } from './names.ts';

/** What stands before the time of a line. */
export interface Head {
  /** The names of its fields. */
  readonly fields: string;
  /** The name that begins a line in the format vhost_combined. */
  readonly host: string | undefined;
  readonly sources: readonly SourceName[];
  /** The client and its user, which may be repeated further on in the line. */
  readonly personal: readonly string[];
}

interface Parts {
  readonly fields: string[];
  readonly sources: SourceName[];
  readonly personal: string[];
}

const isoTime = String.raw`\d{4}-\d\d-\d\d[T ][\d:.,]+(?:Z|[+-][\d:]+)?`;
const syslogTime = String.raw`(?:[A-Z][a-z]{2} [ \d]\d [\d:.]+|${isoTime})`;

/** What programs that collect logs put before a line, with the names of its fields. Each group is a source. */
const prefixes: readonly { readonly form: RegExp; readonly fields: readonly string[] }[] = [
  // docker compose logs, and docker service logs
  { form: /([^\s|]+) +\| /y, fields: ['container'] },
  // kubectl logs --prefix
  { form: /\[pod\/([^\s/]+)\/([^\s/]+)\] /y, fields: ['pod', 'container'] },
  // grep in several files
  { form: /(?:[./]*\/)?([\w./-]*[._-]log[\d.-]*(?:\.gz)?):/y, fields: ['file'] },
  // syslog and journalctl
  {
    form: new RegExp(String.raw`${syslogTime} (\S+) ([^\s:[]+)(?:\[\d+\])?: `, 'y'),
    fields: ['machine', 'program'],
  },
  // --timestamps, and the files of containers on a Kubernetes node
  { form: new RegExp(String.raw`${isoTime} (?:std(?:out|err) [FP] )?`, 'y'), fields: ['timestamp'] },
];

const colours = /\x1b\[[\d;]*m/g;
/** A log that was truncated under its server begins with any number of zero bytes. */
const maxLength = 2_000;
/** In vhost_combined, a name comes before the client. An address there could be the client's, so it is no host. */
const virtualHost = /^\s*((?=[\d.]*[a-z_-])\w[\w.-]*)(?::\d+)? \S*[\d.:]\S* - /i;

/** A word before the client may have a key, brackets or a colon. */
const wrappedName = /^(\w{1,40}=(?=[^=]))?\[?(.*?)\]?:?$/;

/** How nearly every head ends. */
const usualClient = /(?:\d+\.\d+\.\d+\.\d+(?::\d+)?|(?<!\S)[\da-f]*:[\da-f]*:[\da-f:]*|^\w[\w.-]*) - \S+ $/y;
const clock = /\d\d:\d\d:\d\d[.,\d]*/;
const forwarded = /(?<![\w.-])\d+\.\d+\.\d+\.\d+(?![\w.-])/g;
/** Without its addresses and its clock, a head is one of a few. Reading each anew would cost a third of the import. */
const knownHeads = new Map<string, Head>();
const maxKnownHeads = 5_000;
const plainHead = parseHead('0.0.0.0 - - ');

/** Names the fields before the time of a line. The client and its user are never among the sources. */
export function readHead(text: string): Head {
  const userAt = startOfWord(text, text.length - 1);
  let clientAt = (usualClient.lastIndex = startOfWord(text, userAt - ' - '.length));
  if (text.length > maxLength) return parseHead(text);
  if (!usualClient.test(text)) {
    // grep joins the name of its file to the client, and so does IPv6 in ::ffff:192.0.2.7.
    clientAt = usualClient.lastIndex = text.lastIndexOf(':', userAt) + 1;
    if (!usualClient.test(text)) return parseHead(text);
  }
  const head = clientAt === 0 ? plainHead : headAfter(text.slice(0, clientAt).replace(clock, '00:00:00'));
  const user = text.slice(userAt, -1);
  if (user === '-') return head;
  return head.sources.some(({ name }) => name === user) ? parseHead(text) : { ...head, personal: [user] };
}

function startOfWord(text: string, end: number): number {
  let at = Math.max(0, end);
  while (at > 0 && text.charCodeAt(at - 1) > 0x20) at--;
  return at;
}

function headAfter(given: string): Head {
  let head = knownHeads.get(given);
  if (head !== undefined) return head;
  const prefix = given.replace(forwarded, '0.0.0.0');
  if ((head = knownHeads.get(prefix)) !== undefined) return head;
  if (knownHeads.size === maxKnownHeads) knownHeads.clear();
  knownHeads.set(detach(prefix), (head = parseHead(detach(`${prefix}0.0.0.0 - - `))));
  return head;
}

function parseHead(coloured: string): Head {
  const text = coloured.slice(-maxLength).replace(colours, '');
  const parts: Parts = { fields: [], sources: [], personal: [] };
  let at = 0;
  for (const { form, fields } of prefixes) {
    form.lastIndex = at;
    const match = form.exec(text);
    if (match === null) continue;
    at = form.lastIndex;
    parts.fields.push(...fields);
    for (let group = 1; group < match.length; group++)
      parts.sources.push({ field: fields[group - 1]!, name: match[group]!, kind: 'writer' });
  }
  takeWords(text.slice(at).match(/"[^"]*"|[^\s,]+/g) ?? [], parts);
  const { fields, sources, personal } = parts;
  const host = virtualHost.exec(text)?.[1]!.toLowerCase();
  if (host === undefined) return { fields: fields.join(' '), host, sources, personal };
  return { fields: fields.with(0, 'host').join(' '), host, sources: sources.slice(1), personal };
}

/** The client is the first address. A client that has a name stands before the dash of its ident. */
function placeOfClient(words: readonly string[]): number {
  const [first, dash] = [words.findIndex((word) => address.test(word)), words.indexOf('-')];
  if (first !== -1 && (dash === -1 || first < dash || first <= words.length - 3)) return first;
  return Math.max(0, dash === -1 ? words.length - 3 : dash - 1);
}

function takeWords(words: readonly string[], { fields, sources, personal }: Parts): void {
  if (words.length === 0) return;
  const client = placeOfClient(words);
  // Proxies add their addresses to that of the client.
  let next = client + 1;
  while (next < words.length - 1 && address.test(words[next]!)) next++;
  // Without a user after the client, a word before it may be one.
  const users = next < words.length ? words.slice(next) : null;
  for (let at = 0; at < client; at++) {
    const [, key, name = ''] = wrappedName.exec(words[at]!) ?? [];
    const isHost = hostName.test(name);
    const field = key?.slice(0, -1) ?? (isHost && at === client - 1 ? 'host' : `field ${at + 1}`);
    const kind = key ? kindOfKey(key) : field === 'host' ? 'service' : isHost || users ? 'writer' : 'word';
    fields.push(key ?? (field === 'host' ? field : 'name'));
    if (kind !== null && !users?.includes(name)) sources.push({ field, name, kind });
  }
  fields.push('client');
  personal.push(words[client]!);
  const user = Math.min(next + 1, words.length - 1);
  for (let at = next; at < words.length; at++) {
    const name = words[at]!;
    if (at !== user && name !== '-' && hostName.test(name)) {
      fields.push('host');
      sources.push({ field: 'host', name, kind: 'service' });
    } else {
      // A user's name may have spaces.
      if (at <= user) fields.push(at < user ? 'ident' : 'user');
      personal.push(name);
    }
  }
}
