import { detach } from '../../lib/text/detach.ts';
import type { SourceName } from './entry.ts';
import { address, hostName, kindOfKey, looksLikeSite, mayBeUser } from './names.ts';

/** What stands before the time of a line. */
export interface Head {
  /** The names of its fields. */
  readonly fields: string;
  /** The name that begins a line in the format vhost_combined. */
  readonly host: string | undefined;
  readonly hostMayBeUser: boolean;
  readonly sources: readonly SourceName[];
  /** The client and its user, which may be repeated further on in the line. */
  readonly personal: readonly string[];
}

interface Parts {
  readonly fields: string[];
  readonly sources: SourceName[];
  readonly personal: string[];
}

/** A month in any language with its day, or a date in numbers. */
const date = String.raw`(?:(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun) )?(?:[^ \t]+ +\d\d? (?:\d{4} )?|[\d./-]{5,10}[T ])`;
const zone = String.raw`Z| ?[+-]\d\d(?::?\d\d)?| (?:UTC|[A-Z]{2,3}T)`;
/** A clock, or the seconds since 1970 or since the boot. Raw syslog puts a priority before it. */
const time = String.raw`(?:<\d+>(?:1 )?)?(?:\[ *)?(?:(?:${date})?\d\d:\d\d:\d\d[.,\d]*(?:${zone})?|\d+\.\d{6,})\]?`;
/** A time is one word, whatever spaces it has. */
const word = new RegExp(String.raw`"[^"]*"|${time}(?!\S)|[^\s,]+`, 'g');
const timeWord = new RegExp(`^${time}$`);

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
    form: new RegExp(String.raw`${time} (\S+) ([^\s:[]+)(?:\[\d+\])?: `, 'y'),
    fields: ['machine', 'program'],
  },
  // --timestamps, and the files of containers on a Kubernetes node
  { form: new RegExp(String.raw`${time} (?:std(?:out|err) [FP] )?`, 'y'), fields: ['timestamp'] },
];

const colours = /\x1b\[[\d;]*m/g;
/** A log that was truncated under its server begins with any number of zero bytes. */
const maxLength = 2_000;
/** In vhost_combined, a name comes before the client. An address there could be the client's, so it is no host. */
const virtualHost = /^\s*((?=[\d.]*[a-z_-])\w[\w.-]*)(?::(\d+))? \S*[\d.:]\S* - /i;

const oneClient = String.raw`"?(?:\d+\.\d+\.\d+\.\d+(?::\d+)?|[\da-f]*:[\da-f]*:[\da-f:.]*|unknown|-)"?,?`;
/** After a host, X-Forwarded-For may stand for the client or beside it, and has any number of addresses, even none. */
const clientsAfterName = new RegExp(
  String.raw`^(\s*(?=[\d.]*[a-z_-])\w[\w.-]*(?::\d+)? )(?:${oneClient} )+(?=- \S)`,
  'i',
);

/** A word before the client may have a key, brackets, the number of a process or a colon. */
const wrappedName = /^(\w{1,40}=(?=[^=]))?[[(<{"]?(.*?)(\[\d+\](?=:))?[\])>}"|]?:?$/;
/** gunicorn on a Unix socket logs nothing before the dash of the ident. */
const emptyClient = /(^|(?<!\s)\s|:) - (?=\S)/;

/** How nearly every head ends. */
const usualClient = /(?:\d+\.\d+\.\d+\.\d+(?::\d+)?|(?<!\S)[\da-f]*:[\da-f]*:[\da-f:]*|^\w[\w.-]*) - \S+ $/y;
const clock = /\d\d:\d\d:\d\d[.,\d]*|(?<![^\s[])\d+\.\d{6,}(?=\]? )/;
const forwarded = /(?<![\w.-])\d+\.\d+\.\d+\.\d+(?![\w.-])/g;
/** Without its addresses and its clock, a head is one of a few. Reading each anew would cost a third of the import. */
const knownHeads = new Map<string, Head>();
const maxKnownHeads = 5_000;
const plainHead = parseHead('0.0.0.0 - - ');

/** Returns whether a line begins with what a program that collects logs has added. */
export function isCollected(line: string): boolean {
  const text = line.slice(0, maxLength).replace(colours, '');
  return prefixes.some(({ form }) => ((form.lastIndex = 0), form.test(text)));
}

/** Names the fields before the time of a line. The client and its user are never among the sources. */
export function readHead(text: string): Head {
  const userAt = startOfWord(text, text.length - 1);
  let clientAt = (usualClient.lastIndex = startOfWord(text, userAt - ' - '.length));
  if (text.length > maxLength) return parseHead(text);
  if (!usualClient.test(text)) {
    // grep joins the name of its file to the client, and so does IPv6 in ::ffff:192.0.2.7.
    clientAt = usualClient.lastIndex = text.lastIndexOf(':', userAt) + 1;
    if (!usualClient.test(text))
      return emptyClient.test(text) ? readHead(text.replace(emptyClient, '$1 0.0.0.0 - ')) : parseHead(text);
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
  const rest = text.slice(at).replace(clientsAfterName, (_, name: string) => `${name}0.0.0.0 `);
  takeWords(rest.match(word) ?? [], parts);
  const { fields, sources, personal } = parts;
  const [, host, port] = virtualHost.exec(text.slice(0, at) + rest) ?? [];
  if (host === undefined) return { fields: fields.join(' '), host, hostMayBeUser: false, sources, personal };
  const ports = port === undefined ? [] : [{ field: 'port', name: `port:${port}`, kind: 'port' } as const];
  return {
    fields: fields.with(0, 'host').join(' '),
    host: host.toLowerCase(),
    hostMayBeUser: port === undefined && mayBeUser(host),
    sources: [...sources.slice(1), ...ports],
    personal,
  };
}

/** Returns the first word that could be the client: the first address, or else the name before the first dash. */
function firstPlaceOfClient(words: readonly string[]): number {
  const [first, dash] = [words.findIndex((each) => address.test(each)), words.indexOf('-')];
  if (first !== -1 && (dash === -1 || first < dash || first <= words.length - 3)) return first;
  return Math.max(0, dash === -1 ? words.length - 3 : dash - 1);
}

/** A prefix can have addresses and dashes too, so a client before the usual ending `- user` wins over the `first`. */
function placeOfClient(words: readonly string[], first: number): number {
  let at = words.length - 3;
  if (at <= first || words[at + 1] !== '-') return first;
  if (address.test(words[at]!)) {
    while (at > first && address.test(words[at - 1]!)) at--;
    return at;
  }
  // A name that follows an address, or its ident, is the host of the request.
  const isHost = address.test(words[first]!) && (at === first + 1 || words[first + 1] === '-');
  return hostName.test(words[at]!) && !isHost ? at : first;
}

function quotedSource(text: string, at: number): SourceName[] {
  const name = text.slice(1, -1);
  return text[0] === '"' && looksLikeSite(name) ? [{ field: `quoted field ${at + 1}`, name, kind: 'quoted' }] : [];
}

/** Reads a word before the client. Its `label` names it in the format. */
function readWord(text: string, at: number, isLast: boolean): { label: string; source?: SourceName | undefined } {
  if (timeWord.test(text)) return { label: 'timestamp' };
  if (text[0] === '"') return { label: '"text"', source: quotedSource(text, at)[0] };
  const [, key, name = '', process] = wrappedName.exec(text) ?? [];
  if (key !== undefined) {
    const kind = kindOfKey(key);
    return { label: key, source: kind === null ? undefined : { field: key.slice(0, -1), name, kind } };
  }
  if (process !== undefined) return { label: 'program', source: { field: 'program', name, kind: 'writer' } };
  const isHost = isLast && hostName.test(name);
  const kind = name.includes('.') && mayBeUser(name) ? 'name' : isHost ? 'service' : 'writer';
  return { label: isHost ? 'host' : 'name', source: { field: isHost ? 'host' : `field ${at + 1}`, name, kind } };
}

function takeWords(words: readonly string[], { fields, sources, personal }: Parts): void {
  if (words.length === 0) return;
  const first = firstPlaceOfClient(words);
  const client = placeOfClient(words, first);
  // Proxies add their addresses to that of the client.
  let next = client + 1;
  while (next < words.length - 1 && address.test(words[next]!)) next++;
  const users = words.slice(next);
  for (let at = 0; at < client; at++) {
    const { label, source } = readWord(words[at]!, at, at === client - 1);
    fields.push(label);
    if (source === undefined || users.includes(source.name)) continue;
    // Where no user follows the client, or another word could be the client, a bare word may be a person.
    const isDoubtful = label === 'name' && (at >= first || (users.length === 0 && !hostName.test(source.name)));
    sources.push(isDoubtful ? { ...source, kind: 'word' } : source);
  }
  fields.push('client');
  personal.push(words[client]!);
  const user = Math.min(next + 1, words.length - 1);
  for (let at = next; at < words.length; at++) {
    const name = words[at]!;
    if (at !== user && name !== '-' && hostName.test(name)) {
      fields.push('host');
      sources.push({ field: 'host', name, kind: mayBeUser(name) ? 'name' : 'service' });
    } else {
      // A user's name may have spaces.
      if (at <= user) fields.push(at < user ? 'ident' : 'user');
      if (at !== user) sources.push(...quotedSource(name, at));
      personal.push(name);
    }
  }
}
