import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { seededRandom } from '../../node/src/load/generator/scenario/values/random.ts';

/** Where a secret comes from. Those that the plan or its data hold are in a cluster's log, as the plan is. */
const outsidePlan = [
  'env',
  'file',
  'client',
  'oauth',
  'setup',
  'setupList',
  'extracted',
  'cached',
  'cookie',
  'rotated',
];
const inPlan = ['header', 'column', 'plainColumn', 'field', 'url', 'basic', 'variable', 'query', 'part'];
const origins = [...outsidePlan, ...inPlan];
/** These go only to Prometheus, or come only from it. */
const ofMonitoring = ['monitorPassword', 'monitorHeader', 'matcher', 'label', 'labelUrl'];
/** Prometheus repeats what tutti can know without the iterations of the run. */
const inLabels = [
  'env',
  'file',
  'client',
  'header',
  'field',
  'url',
  'basic',
  'variable',
  'query',
  'part',
  ...ofMonitoring.slice(0, 3),
];
/** Only the fact that each occurs once tells these from words. */
const oneTimeTokens = ['bamotelusina', 'korasetimund'];
/** These travel in headers or URLs. The others have characters that every encoding changes. */
const tokens = [
  'oauth',
  'setup',
  'setupList',
  'extracted',
  'cached',
  'cookie',
  'rotated',
  'header',
  'url',
  'query',
  'labelUrl',
  'matcher',
  'monitorHeader',
];

const base64 = (text: string): string => Buffer.from(text).toString('base64');
const forms: Readonly<Record<string, (secret: string) => string>> = {
  plain: (secret) => secret,
  url: encodeURIComponent,
  form: (secret) => new URLSearchParams({ a: secret }).toString().slice(2),
  json: (secret) => JSON.stringify(secret).slice(1, -1).replaceAll('/', '\\/').replaceAll('é', '\\u00e9'),
  html: (secret) => secret.replaceAll('&', '&amp;').replaceAll('"', '&quot;'),
  base64: (secret) => base64(`ann:${secret}`),
  cutByTarget: (secret) => `${secret.slice(0, 9)}...`,
};

/** The keys of a step that fails with what the target said, for each place where a report quotes a response. */
const places: Readonly<Record<string, object>> = {
  // First, because a generator takes only 50 examples a second.
  body: {},
  value: { assertions: [{ type: 'jsonPath', path: '$.text', expected: 'ok' }] },
  longValue: { assertions: [{ type: 'jsonPath', path: '$.long', expected: 'ok' }] },
  object: { assertions: [{ type: 'jsonPath', path: '$.inner', expected: '{"text":"ok"}' }] },
  header: { assertions: [{ type: 'headerExists', header: 'X-Note', expected: 'ok' }] },
  expression: { assertions: [{ type: 'expression', expect: 'response.json.inner[response.json.field] == "ok"' }] },
  until: { repeat: { until: 'response.json.inner[response.json.field] == "ok"', max: 1 } },
  redirect: { assertions: [{ type: 'expression', expect: 'response.path == "/redirect"' }] },
};

export interface PlantedSecrets {
  readonly planText: string;
  /** The same plan for two iterations, with one-time tokens, and with a Prometheus that repeats secrets. */
  readonly monitoredText: string;
  /** The values of `env.TARGET`, `env.PHRASE`, `secret.phrase` and `secret.client`. */
  readonly ofMachine: Readonly<Record<string, string>>;
  readonly url: string;
  /** The steps that fail in the second iteration. */
  readonly failingSteps: number;
  /** Resolves when two iterations have sent all their requests. */
  readonly played: Promise<void>;
  /** Names the secrets of which a text shows a part. A text that `hasPlan` may have those of the plan where it has. */
  leaksIn(text: string, hasPlan?: boolean): readonly string[];
  close(): void;
}

/**
 * Opens a target that repeats a secret of each origin in each place, in forms that the seed chooses, and writes a plan for
 * it. The secrets are too short to be recognized by their looks. Each step succeeds once, so that the second iteration
 * has values from the cache.
 */
export async function plantSecrets(seed: number): Promise<PlantedSecrets> {
  const random = seededRandom(seed);
  const pick = <Item>(items: ArrayLike<Item>): Item => items[Math.floor(random() * items.length)]!;
  const word = (length: number): string => Array.from({ length }, () => pick('bcdfghjkmnpqrvwxz')).join('');
  const secrets = Object.fromEntries(
    [...origins, ...ofMonitoring].map((origin) => [
      origin,
      `${word(5)}${pick('234')}${word(3)}${tokens.includes(origin) ? '-' : ' &"/é'}${word(5)}`,
    ]),
  );
  const cases = origins.flatMap((origin) =>
    Object.keys(places).map((place) => {
      // A header cannot hold all characters.
      const form = pick(place === 'header' ? ['url', 'form', 'json', 'base64'] : Object.keys(forms));
      return { origin, place, said: `said ${forms[form]!(secrets[origin]!)}`, cutAt: 187 + Math.floor(random() * 7) };
    }),
  );
  const inAnyForm = (origin: string): string => `said ${forms[pick(Object.keys(forms))]!(secrets[origin]!)}`;
  const answerAsPrometheus = (asked: URLSearchParams): readonly [status: number, body: object] => {
    const nowSecs = Date.now() / 1_000;
    if (asked.get('query') === 'time()') return [200, { data: { result: [nowSecs, String(nowSecs)] } }];
    if (asked.get('query')!.includes('(')) return [200, { status: 'success', data: { resultType: 'matrix' } }];
    const warnings = [inLabels.map(inAnyForm).join(', ')];
    // The check before the run must pass.
    if (asked.get('query') === 'refused' && seen.has('/last')) return [400, { error: warnings[0] }];
    const metric = {
      ...Object.fromEntries(inLabels.map((origin, at) => [`note${at}`, inAnyForm(origin)])),
      api_key: secrets.label,
      dsn: `postgres://kim:${secrets.labelUrl}@db.example`,
    };
    const [start, end, step] = ['start', 'end', 'step'].map((name) => Number(asked.get(name))) as [
      number,
      number,
      number,
    ];
    const values = Array.from({ length: Math.floor((end - start) / step) + 1 }, (_, at) => [start + at * step, '1']);
    const result = Object.entries(metric)
      .slice(asked.get('query') === 'more' ? 10 : 0)
      .slice(0, 10)
      .map(([label, text]) => ({ metric: { [label]: text }, values }));
    return [
      200,
      { status: 'success', data: { resultType: 'matrix', result }, warnings: [`PromQL info: ${warnings[0]!}`] },
    ];
  };
  const unusedTokens = [...oneTimeTokens];
  const seen = new Set<string>();
  let onPlayed!: () => void;
  const played = new Promise<void>((resolve) => (onPlayed = resolve));
  const server = createServer((request, response) => {
    const { pathname, searchParams } = new URL(request.resume().url!, 'http://target');
    if (pathname.startsWith('/api/v1/')) {
      const [status, body] = answerAsPrometheus(searchParams);
      return void response.writeHead(status).end(JSON.stringify(body));
    }
    if (pathname === '/once' && unusedTokens.length > 0)
      return void response.writeHead(302, { Location: `/confirm/${unusedTokens.pop()!}` }).end();
    const isRepeated = seen.has(request.url!);
    seen.add(request.url!);
    const { origin, place, said = '', cutAt = 0 } = cases[Number(searchParams.get('case') ?? NaN)] ?? {};
    const answers: Readonly<Record<string, object>> = {
      '/token': { access_token: secrets.oauth },
      '/setup': { a: secrets.setup, b: ['other', secrets.setupList] },
      '/cached': { c: secrets.cached },
      '/first': { d: secrets.extracted },
      '/teardown': { text: `said ${secrets.setup}, said ${encodeURIComponent(secrets.file!)}`, code: 4012 },
    };
    if (pathname === '/last' && isRepeated) onPlayed();
    if (pathname === '/cached') response.setHeader('Set-Cookie', `visit=${secrets.cookie}`);
    if (pathname === '/rotate') response.setHeader('Set-Cookie', `turn=${secrets.rotated}`);
    if (place === undefined) return void response.end(JSON.stringify(answers[pathname] ?? {}));
    const encoded = encodeURIComponent(secrets[origin!]!);
    response.setHeader('X-Served-By', `said%20${encoded}`);
    response.setHeader('Server-Timing', `${encoded};dur=1;desc="said ${encoded}"`);
    response.statusMessage = `said ${encoded}`;
    if (origin === 'rotated' && place !== 'redirect') response.setHeader('Set-Cookie', 'turn=; Max-Age=0');
    if (!isRepeated) response.setHeader('X-Note', 'ok');
    else if (place === 'header') response.setHeader('X-Note', said);
    else if (place === 'redirect') response.writeHead(302, { Location: `/moved/${encodeURIComponent(said)}` });
    else if (place === 'body') response.statusCode = 500;
    const [text, long, field] = isRepeated
      ? [said, `${'- '.repeat(99).slice(0, cutAt - 1)} ${said}`, said]
      : ['ok', 'ok', 'text'];
    response.end(JSON.stringify({ code: 4012, text, long, field, inner: { text } }));
  });
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;

  const get = (path: string, more = {}): object => ({ request: { method: 'GET', path, ...more } });
  const take = (...names: readonly string[]): object => ({
    extract: names.map((name) => ({ type: 'jsonPath', name, jsonPath: `$.${name}` })),
  });
  const steps = [
    { ...get('/cached'), ...take('c'), cache: { ttl: '1h' } },
    { ...get('/first', { headers: { 'X-Api-Key': secrets.header } }), ...take('d') },
    get('/basic', { headers: { Authorization: `Basic ${base64(`kim:${secrets.basic}`)}` } }),
    get('/machine', { queryParams: { a: '${env.PHRASE}', b: '${secret.phrase}' } }),
    get('/form', { method: 'POST', form: { password: '${word}' } }),
    get('/json', { method: 'POST', json: { password: secrets.field, link: `ftp://kim:${secrets.url}@files.example` } }),
    get('/query', { queryParams: { api_key: secrets.query, v: '${apiToken}' } }),
    get('/multipart', { method: 'POST', multipart: [{ name: 'password', value: secrets.part }] }),
    ...Object.keys(places).map((group) => ({
      name: group,
      steps: cases.flatMap(({ origin, place }, at) => {
        const step = {
          name: `${origin} in ${place}`,
          ...get(`/${place}?case=${at}`),
          ...places[place],
          onFailure: 'continue',
        };
        return place !== group ? [] : origin === 'rotated' ? [get('/rotate'), step] : [step];
      }),
    })),
    get('/last'),
  ];
  const auth = { type: 'oauth2', tokenUrl: '/token', clientId: 'app', clientSecret: '${secret.client}' };
  const plan = {
    version: '1.0',
    config: { baseUrl: '${env.TARGET}', duration: '10m', timeout: '5m', workers: 1, showBodies: true, auth },
    variables: { apiToken: secrets.variable },
    load: { model: 'concurrent' },
    setup: [{ ...get('/setup'), ...take('a', 'b') }],
    teardown: [{ ...get('/teardown'), assertions: [{ type: 'jsonPath', path: '$', expected: 'ok' }] }],
    scenarios: [{ name: 'all', dataFile: { rows: [{ pin: secrets.column, word: secrets.plainColumn }] }, steps }],
  };
  const monitoring = {
    prometheus: url,
    auth: { type: 'basic', user: 'kim', password: secrets.monitorPassword },
    headers: { 'X-Api-Key': secrets.monitorHeader },
    delay: '1s',
  };
  const metrics = {
    up: { query: `up{token="${secrets.matcher}"}` },
    more: { query: 'more' },
    refused: { query: 'refused' },
  };
  const scenarios = [{ ...plan.scenarios[0], steps: [get('/once'), ...steps] }];
  const partsOf = (secret: string): readonly string[] => [
    secret.slice(0, 6),
    secret.slice(-5),
    base64(`ann:${secret}`).slice(8, 16),
  ];
  return {
    planText: JSON.stringify(plan, null, 1),
    monitoredText: JSON.stringify(
      { ...plan, load: { ...plan.load, iterations: 2 }, scenarios, monitoring, metrics },
      null,
      1,
    ),
    ofMachine: {
      'env.TARGET': url,
      'env.PHRASE': secrets.env!,
      'secret.phrase': secrets.file!,
      'secret.client': secrets.client!,
    },
    url,
    failingSteps: cases.length,
    played,
    leaksIn: (text, hasPlan = false) => [
      ...(hasPlan ? [...outsidePlan, 'label', 'labelUrl'] : Object.keys(secrets)).filter((origin) =>
        partsOf(secrets[origin]!).some((part) => text.includes(part)),
      ),
      ...(hasPlan ? [] : oneTimeTokens.filter((token) => text.includes(token))),
      ...(text.match(/said(?: |%20)\w.{0,20}/g) ?? []),
    ],
    close() {
      server.close();
      server.closeAllConnections();
    },
  };
}
