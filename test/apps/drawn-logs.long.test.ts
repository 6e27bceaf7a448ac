// Sends known requests through real servers with drawn formats, prefixes and sources, and imports their logs. Each plan
// has exactly those requests, or the import says what it is unsure of, or refuses; its advice must then give them.
import { readFileSync, writeFileSync } from 'node:fs';
import { parse } from 'csv-parse/sync';
import { expect, it, type TestContext } from 'vitest';
import { expectCompleted } from '../e2e/support/completed-run.ts';
import { run, tutti } from '../e2e/support/tutti.ts';
import { Random } from '../simulation/world/random.ts';
import { availableOrSkip } from '../support/available.ts';
import { byDepth } from '../support/depth.ts';
import { Sandbox } from './support/application.ts';
import { findServers, linesOf, programs, send, type Server, startServer } from './support/logging-servers.ts';
import { tuttiPath } from '../support/tutti-path.ts';

const sites = ['one server', 'replicas', 'services', 'proxy', 'ingress', 'hosts'] as const;
const firstSeed = Number(process.env.TUTTI_TEST_SEED ?? byDepth({ all: 0, soak: Date.now() % 1_000_000 }));
const seeds = Array.from({ length: byDepth({ all: 18, soak: 300 }) }, (_, at) => firstSeed + at);

const stamp = '2026-03-01T18:00:00.123456789Z';
/** What collectors put before the lines of one replica, and whether that names it. */
const prefixes: Record<string, (name: string, replica: number) => string> = {
  compose: (name, replica) => `${name}-${replica}   | `,
  'coloured compose with times': (name, replica) => `\x1b[3${replica}m${name}_${replica}  |\x1b[0m ${stamp} `,
  swarm: (name, replica) => `${name}.${replica}.k3v9x0q7w2e${replica}@node-a    | `,
  kubectl: (name, replica) => `[pod/${name}-7d9f8b6c5-x${replica + 1}x4z/${name}] `,
  stern: (name, replica) => `${name}-7d9f8b6c5-x${replica + 1}x4z ${name} `,
  syslog: (name, replica) => `Mar  1 18:00:00 box${replica} ${name}[4${replica}]: `,
  'raw syslog': (name, replica) => `<190>Mar  1 18:00:00 box${replica} ${name}: `,
  'syslog by RFC 5424': (name, replica) => `<190>1 ${stamp} box${replica} ${name} 4${replica} - - `,
  'French syslog': (name, replica) => `janv. 05 18:00:00 box${replica} ${name}[4${replica}]: `,
  'journal with full times': (name, replica) => `Sun 2026-03-01 18:00:00 UTC box${replica} ${name}[4${replica}]: `,
  'journal with Unix times': (name, replica) => `1772388000.123456 box${replica} ${name}[4${replica}]: `,
  gcloud: (name) => `${name}\t`,
  grep: (name, replica) => `/var/log/${name}.log.${replica}:`,
  'unnamed, with times': () => `${stamp} stdout F `,
  unnamed: () => '',
};

/** Writes equal lines as rsyslog does. */
const folded = (lines: readonly string[]): string[] =>
  [...Map.groupBy(lines, String)].flatMap(([line, { length }]) =>
    length === 1 ? line : [line, line.replace(/: (.*)/, `: message repeated ${length - 1} times: [ $1]`)],
  );

const extras = [
  ...['<duration>', '<process>', '<protocol>', '<id>', '<cache>', '<forwarded>', '"<forwarded>"', '<user>', '[<user>]'],
  ...['user=<account>', 'account="<account>"', '"<account>"', 'cache=<cache>', 'client_host=<account>'],
];
const users = ['kowalski', 'mary-okafor', 'ann.lindqvist'];
const agents = ['Mozilla/5.0 (X11) [fbav-secret]', 'x" [evil-secret] service=secret "y', 'bot host=secret.example'];
const personal = /kowalski|okafor|lindqvist|secret|127\.0\.0\.1|203\.0\.113|2001:db8/;
const ingressFields =
  '$request_length $request_time [$service] [] $upstream_addr $upstream_response_length $upstream_response_time $upstream_status $request_id';

interface Sent {
  /** The host or the service. */
  readonly to: string;
  /** What the plan must have, or null if it cannot send the request. */
  readonly row: string | null;
}

/** Sends a drawn request, whose path differs from all others unless it is a favourite. */
async function sendDrawn(random: Random, port: number, to: string, number: number, isWholeUrl: boolean): Promise<Sent> {
  const user = random.pick(users);
  const method = random.pick(['GET', 'GET', 'GET', 'GET', 'HEAD', 'POST']);
  const endings = [
    `items/${number}`,
    `search?q=a%20b,${number}`,
    `v1/"${number}"/x`,
    `${number}.css`,
    `files/${number}.pdf`,
    '',
  ];
  const path = `/${to}/${random.pick(endings)}`;
  const { status, bytes } = await send(port, method, isWholeUrl ? `http://${to}.example${path}` : path, {
    host: `${to}.example`,
    'user-agent': random.pick(agents),
    referer: 'https://secret.example/?a=b',
    'x-forwarded-for': random.pick(['203.0.113.7', '203.0.113.8, 203.0.113.9', '2001:db8::7']),
    'x-account': user,
    'x-cache': random.pick(['HIT', 'MISS']),
    'x-length': String(Math.floor(random.between(80, 1_200))),
    ...(random.chance(0.6) && { authorization: `Basic ${btoa(`${user}:word`)}` }),
    ...(path.endsWith('.pdf') && method === 'GET' && { range: `bytes=500-${600 + number}` }),
  });
  const row = `${status} ${path.replaceAll('"', '\\x22')} ${status === 206 ? `0-${bytes - 1}` : ''}`;
  return { to, row: method === 'POST' || path.endsWith('.css') ? null : row };
}

async function openSandbox(context: TestContext): Promise<Sandbox> {
  await availableOrSkip(context, findServers);
  const sandbox = new Sandbox(0);
  context.onTestFinished(() => sandbox.remove());
  return sandbox;
}

/** Returns the sorted rows of the plan, or null if the import has refused the log. */
async function importFrom(sandbox: Sandbox, words: string): Promise<{ rows: string[] | null; said: string }> {
  const command = `cd "$1" && "$0" import ${words} --base-url http://localhost:9 --out plan.yaml --force`;
  const { code, stderr: said } = await run('sh', ['-c', command, tuttiPath, sandbox.folder]);
  expect([0, 104], said).toContain(code);
  expect(said).not.toMatch(personal);
  if (code !== 0) return { rows: null, said };
  const rows = parse<Record<string, string>>(readFileSync(sandbox.path('plan.csv')), { columns: true });
  return { rows: rows.map(({ status, path, range = '' }) => `${status!} ${path!} ${range}`).sort(), said };
}

it.for(seeds)(
  'the import of drawn log %i has its requests, or says why not',
  { timeout: 180_000 },
  async (seed, context) => {
    const sandbox = await openSandbox(context);
    const random = new Random(seed, 'logs');
    const site = sites[seed % sites.length]!;
    const collector = random.pick(Object.keys(prefixes));
    const isNamed = !collector.startsWith('unnamed');
    const hasLength = site === 'one server' && seed % 4 < 2;
    const hostField = random.pick(['leading', 'before a list', 'url', 'keyed', 'bare', 'quoted']);
    const client = site === 'hosts' ? '<client>' : random.pick(['<client>', '<client>', '<noClient>', '<namedClient>']);
    function drawServer(name: string, program = random.pick(programs)): Server {
      const host = (place: string, text: string): string => (site === 'hosts' && hostField === place ? text : '');
      const before =
        host('leading', '<host>:443 ') ||
        host('before a list', '<host>:443 <forwarded> ') ||
        (client === '<client>' && random.chance(0.3) ? '<forwarded> ' : '');
      const more = [
        random.chance(0.8) ? '<headers>' : [],
        host('quoted', '- "<host>"') || [],
        host('bare', '<host>') || [],
        host('keyed', 'host=<host>') || [],
      ];
      const tail = [...more.flat(), ...random.shuffled(extras).slice(0, random.between(0, 4))];
      return {
        name,
        program,
        format: [`${before}${client} <request>${hasLength ? ' <length>' : ''} <status>`, ...tail].join(' '),
      };
    }

    const names = { 'one server': ['shop'], hosts: ['shop'], replicas: ['shop', 'shop'], proxy: ['shop', 'shop'] };
    const services = site === 'services' || site === 'ingress' ? ['shop', 'wiki'] : names[site];
    const servers = services.map((name, at) => drawServer(`${name}${at + 1}`));
    const ports: number[] = [];
    for (const server of servers) ports.push(await startServer(sandbox, server));
    // Each proxy passes one path to the first server, and another to the second.
    const targets = site === 'replicas' ? services : site === 'one server' ? ['shop'] : ['shop', 'wiki'];
    const backends = { shop: ports[0]!, wiki: ports[1]! };
    const proxy: Server | null =
      site === 'proxy'
        ? { ...drawServer('edge1', 'nginx'), backends }
        : site === 'ingress'
          ? {
              name: 'edge1',
              program: 'nginx',
              format: `<client> <request> <status> <headers> ${ingressFields}`,
              backends,
            }
          : null;
    const proxyPort = proxy && (await startServer(sandbox, proxy));

    const sent: Sent[] = [];
    const counts = new Map<string, number>();
    for (let number = 0; number < 96; number++) {
      const at = number % 3 === 0 ? targets.length - 1 : 0;
      const server = Math.min(at, servers.length - 1);
      // The last requests are all the same, so that syslog can fold their lines.
      const [source, own] = number < 90 ? [random, number] : [new Random(seed, 'same'), 90];
      sent.push(
        await sendDrawn(
          source,
          proxyPort ?? ports[server]!,
          targets[at]!,
          own,
          site === 'hosts' && hostField === 'url',
        ),
      );
      counts.set(servers[server]!.name, (counts.get(servers[server]!.name) ?? 0) + 1);
    }
    // The ingress answers this itself.
    if (site === 'ingress') await send(proxyPort!, 'GET', '/moved', {});
    if (site === 'ingress') counts.clear();
    if (proxy) counts.set(proxy.name, sent.length + Number(site === 'ingress'));
    const lines: string[] = [];
    for (const [name, count] of counts)
      for (const line of await linesOf(sandbox, name, count))
        lines.push(`${prefixes[collector]!(name.slice(0, -1), Number(name.at(-1)))}${line}\n`);
    const otherLines = collector === 'compose' && random.chance(0.5) ? 9_000 : 0;
    const written = random.shuffled(collector === 'raw syslog' ? folded(lines) : lines);
    const start = 'db-1  | LOG:  statement: select 1 from items\n'.repeat(otherLines);
    writeFileSync(sandbox.path('access.log'), start + written.join(''), 'latin1');

    const rowsTo = (...wanted: string[]): string[] =>
      sent.flatMap(({ to, row }) => (wanted.includes(to) && row) || []).sort();
    const all = rowsTo('shop', 'wiki');
    const { rows, said } = await importFrom(sandbox, 'access.log');
    const drawn = `${site}, ${collector}\n${random.shuffled(lines).slice(0, 4).join('')}${said}`;
    const allDoubts = /is not sure:\n((?: .*\n)+)/.exec(said)?.[1] ?? '';
    // Three accounts in quotes cannot be told from three services.
    const hasAccounts = [...servers, proxy].some((each) => each?.format.includes(' "<account>"'));
    const doubts = hasAccounts ? allDoubts.replace(/^.* 3 values of quoted field.*\n/gm, '') : allDoubts;
    const expectRows = async (words: string, expected: readonly string[]): Promise<void> =>
      expect((await importFrom(sandbox, words)).rows, `${words}\n${drawn}`).toEqual(expected);

    if (hasLength) {
      expect(rows, drawn).toBeNull();
      await run('sh', ['-c', `cd "$0" && ${/sed -E .*/.exec(said)![0]}`, sandbox.folder]);
      return expectRows('mended.log', all);
    }
    expect(said, drawn).toMatch(/read as:\n +\d+ .*client ident user \[time\] "request" status bytes/);
    expect(/(\S+) of \S+ lines cannot be read/.exec(said)?.[1], drawn).toBe(otherLines > 0 ? '9,000' : undefined);
    if (site === 'hosts' && hostField === 'quoted') {
      expect([rows, doubts], drawn).toEqual([all, expect.stringMatching(/2 values of quoted field.*host=\$host/)]);
    } else if (site === 'hosts') {
      const isLeading = hostField === 'leading' || hostField === 'before a list';
      const isChosen = hostField === 'keyed' || hostField === 'url' || (isLeading && collector === 'unnamed');
      expect(rows, drawn).toEqual(isChosen ? rowsTo('shop') : all);
      expect(isChosen ? said : doubts, drawn).toContain(hostField === 'bare' ? '2 values of field' : 'wiki.example');
      const name = `wiki.example${isLeading ? ':443' : ''}`;
      await expectRows(`access.log ${isChosen ? '--host wiki.example' : `--source ${name}`}`, rowsTo('wiki'));
    } else if (site === 'proxy' && !isNamed) {
      expect([rows, doubts], drawn).toEqual([[...all, ...all].sort(), expect.stringContaining('in the log twice')]);
    } else if (site === 'ingress' || (site === 'services' && isNamed)) {
      expect([rows, doubts], drawn).toEqual([all, expect.stringMatching(/shop.*wiki/)]);
      await expectRows(`access.log ${/--source \S+/.exec(doubts)![0]}`, rowsTo('shop'));
    } else {
      expect([rows, doubts], drawn).toEqual([all, '']);
      if (site === 'proxy') await expectRows(`access.log ${/(--source \S+) takes those/.exec(said)![1]!}`, all);
    }
  },
);

it('a plan fetches as many bytes of a file as its pieces had', { timeout: 120_000 }, async (context) => {
  const sandbox = await openSandbox(context);
  const port = await startServer(sandbox, { name: 'web', program: 'nginx', format: '<client> <request> <status>' });
  for (const range of ['0-999', '70000-135535', '-7', null])
    await send(port, 'GET', '/files/manual.pdf', range === null ? {} : { range: `bytes=${range}` });
  const responses = async (count: number): Promise<string[]> =>
    (await linesOf(sandbox, 'web', count))
      .slice(-4)
      .map((line) => line.split('" ')[1]!)
      .sort();
  const expected = ['200 200000', '206 1000', '206 65536', '206 7'];
  expect(await responses(4)).toEqual(expected);
  await importFrom(sandbox, 'web.log');
  const options = [`--base-url=http://127.0.0.1:${port}`, '--json', '--generators=1', '--metrics-addr=none'];
  const report = expectCompleted(await tutti(['run', sandbox.path('plan.yaml'), ...options]));
  expect([await responses(8), report.books.failed]).toEqual([expected, 0]);
});
