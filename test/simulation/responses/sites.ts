// Draws sites whose responses only vary, and ways in which they answer with the wrong page.
import { Random } from '../world/random.ts';
import type { Load, Site } from './run-site.ts';

const scaled = (random: Random, min: number, max: number): number => min * (max / min) ** random.next();
const normal = (random: Random): number => Math.sqrt(random.exponential(2)) * Math.cos(2 * Math.PI * random.next());

const letters = 'abcdefghiklmnoprstu'.split('');
const wordOf = (random: Random): string => Array.from({ length: 6 }, () => random.pick(letters)).join('');

interface Sound {
  readonly site: Site;
  readonly load?: Load;
}

const get = (path: string): Load => ({ steps: [{ name: 'page', request: { path } }] });
const post: Load = { steps: [{ name: 'form', request: { method: 'POST', path: '/save' } }] };
const withUsers = (random: Random): Load => ({
  users: Math.round(scaled(random, 2, 200)),
  thinkMs: scaled(random, 300, 5_000),
});

/** Each item costs bytes and time, so that a smaller list is always a quicker one. */
function listOf(random: Random): (items: number) => { bytes: number; ms: number } {
  const [emptyBytes, itemBytes] = [random.pick([2, 14, 52, 130, 3_000]), scaled(random, 40, 2_000)];
  const [emptyMs, itemMs] = [scaled(random, 1, 30), scaled(random, 0.2, 5)];
  return (items) => ({
    bytes: emptyBytes + items * itemBytes * random.between(0.9, 1.1),
    ms: emptyMs + items * itemMs,
  });
}

function catalogueOf(random: Random): () => { bytes: number; ms: number; url: number } {
  const [bytes, spread, ms] = [scaled(random, 3_000, 100_000), random.between(0.1, 1.5), scaled(random, 10, 200)];
  const products = Array.from({ length: Math.round(scaled(random, 8, 2_000)) }, () =>
    Math.exp(spread * normal(random)),
  );
  return () => {
    // A few products get most of the visits.
    const url = Math.floor(scaled(random, 1, products.length + 1)) - 1;
    return { bytes: bytes * products[url]!, ms: ms * Math.sqrt(products[url]!), url };
  };
}

/** Returns which of some equally long phases a time is in, as when a data file is sorted. */
function phasesOf(random: Random): (nowMs: number) => number {
  const lengthMs = scaled(random, 4_000, 40_000);
  return (nowMs) => Math.floor(nowMs / lengthMs);
}

const soundSites: Readonly<Record<string, (random: Random) => Sound>> = {
  'one page'(random) {
    const [bytes, ms] = [scaled(random, 3_000, 200_000), scaled(random, 10, 300)];
    return { site: () => ({ bytes: bytes * random.between(0.97, 1.03), ms }) };
  },
  search(random) {
    const [list, emptyShare, fewest] = [listOf(random), random.between(0, 0.5), random.pick([1, 1, 10, 20])];
    const site = () => ({
      ...list(random.chance(emptyShare) ? 0 : Math.round(scaled(random, fewest, 20))),
      url: random.next(),
    });
    return { site, load: get('/search?q=${iteration}') };
  },
  'random products': (random) => ({ site: catalogueOf(random), load: get('/p/${iteration}') }),
  'products that the site chooses'(random) {
    const product = catalogueOf(random);
    return { site: () => ({ ...product(), url: 0 }) };
  },
  'redirects to random products'(random) {
    const [product, named] = [catalogueOf(random), random.pick([0, 0.3])];
    return {
      site: () => ({ ...product(), url: 0, address: random.chance(named) ? '/p/lamp' : '*' }),
      load: get('/random'),
    };
  },
  /** A visitor or a crawler asks for one thing several times in a row. */
  'replayed log'(random) {
    const [product, repeats] = [catalogueOf(random), random.between(0, 0.9)];
    let last = product();
    return { site: () => (last = random.chance(repeats) ? last : product()), load: get('/${iteration}') };
  },
  'carts that fill'(random) {
    const [list, full, carts] = [listOf(random), random.pick([4, 6, 10, 30, Infinity]), new Map<number, number>()];
    const site: Site = ({ user }) => {
      const items = carts.get(user!) ?? 0;
      carts.set(user!, items + 1);
      return list(Math.min(300, items % full));
    };
    return { site, load: { ...get('/cart'), ...withUsers(random) } };
  },
  'a list that grows'(random) {
    const [list, perSecond, pageLength] = [listOf(random), scaled(random, 0.3, 50), random.pick([20, 100, 500])];
    return { site: ({ nowMs }) => list(Math.min(pageLength, Math.floor((nowMs * perSecond) / 1_000))) };
  },
  'a cache that compresses'(random) {
    const [bytes, ratio, warmMs] = [
      scaled(random, 5_000, 200_000),
      random.between(3, 12),
      scaled(random, 2_000, 30_000),
    ];
    const site: Site = ({ nowMs }) =>
      random.chance(nowMs / warmMs) ? { bytes: bytes / ratio, isCompressed: true, ms: 2 } : { bytes, ms: 80 };
    return { site };
  },
  'single sign-on'(random) {
    const signedIn = new Set<number>();
    const site: Site = ({ user }) =>
      signedIn.size < signedIn.add(user!).size
        ? { bytes: 2_000, ms: 15, address: 'https://sso.test/authorize' }
        : { bytes: 30_000, ms: 60 };
    return { site, load: withUsers(random) };
  },
  'a form with two outcomes'(random) {
    const share = random.between(0.02, 0.5);
    const site = () =>
      random.chance(share) ? { bytes: 9_000, ms: 20, address: '/review' } : { bytes: 14_000, ms: 40, address: '/list' };
    return { site: () => ({ ...site(), method: 'POST' }), load: post };
  },
  'rows that read, and then write'(random) {
    const [product, phase] = [catalogueOf(random), phasesOf(random)];
    const writes = [
      { method: 'DELETE', status: 204, bytes: 0, ms: 3 },
      { method: 'HEAD', bytes: 0, ms: 3 },
      { method: 'PATCH', bytes: 11, ms: 200 },
      { method: 'POST', status: 201, bytes: 40, ms: 8 },
      { method: 'POST', address: '/items', bytes: 9_000, ms: 50 },
    ];
    const write = random.pick(writes);
    const site: Site = ({ nowMs }) => ({ ...product(), ...(phase(nowMs) % 2 === 1 && write), path: '/items/1' });
    const request = { method: '${iteration > 9 ? "DELETE" : "GET"}', path: '/items/${iteration}' };
    return { site, load: { steps: [{ name: 'call', request }] } };
  },
  'a status that says what was done'(random) {
    const [bytes, phase, share] = [scaled(random, 300, 20_000), phasesOf(random), random.pick([1, 1, 0.3])];
    const [method, first, later] = random.pick([
      ['PUT', { status: 201, bytes }, { status: 204, bytes: 0 }],
      ['PUT', { status: 201, bytes }, { status: 200, bytes: 11 }],
      ['POST', { status: 200, bytes }, { status: 202, bytes: 40 }],
      ['DELETE', { status: 200, bytes }, { status: 204, bytes: 0 }],
      ['GET', { status: 200, bytes }, { status: 204, bytes: 0 }],
    ] as const);
    const laterMs = random.pick([2, 40, 900]);
    const site: Site = ({ nowMs }) =>
      phase(nowMs) > 0 && random.chance(share) ? { method, ...later, ms: laterMs } : { method, ...first, ms: 40 };
    return { site, load: { steps: [{ name: 'call', request: { method, path: '/job' } }] } };
  },
  'a site map in the order of its sections'(random) {
    const phase = phasesOf(random);
    const sections = Array.from({ length: 4 }, () => {
      const [name, bytes] = [wordOf(random), scaled(random, 100, 200_000)];
      const address = random.chance(0.1) ? { address: `/${wordOf(random)}/***` } : {};
      return { name, bytes, ms: scaled(random, 1, 200), spread: random.between(0, 0.4), address };
    });
    const site: Site = ({ nowMs }) => {
      const { name, bytes, ms, spread, address } = sections[phase(nowMs) % sections.length]!;
      const url = random.next();
      return {
        bytes: bytes * Math.exp(spread * normal(random)),
        ms,
        url,
        path: `/${name}/${url * 2 ** 53}`,
        ...address,
      };
    };
    return { site, load: get('/${iteration}') };
  },
  'a header that chooses the format'(random) {
    const [bytes, share] = [scaled(random, 300, 5_000), random.between(0.1, 0.9)];
    const site = () => (random.chance(share) ? { bytes, ms: 10 } : { bytes: 12 * bytes, ms: 40 });
    const request = { path: '/report', headers: { Accept: '${iteration % 2 == 0 ? "text/csv" : "text/html"}' } };
    return { site, load: { steps: [{ name: 'page', request }] } };
  },
  'entrances to one page'(random) {
    const [address, ...paths] = random.pick([
      ['/dashboard', '/', '/login'],
      ['/shop', '/', '/index.html', '/home'],
      ['/docs/intro', '/', '/docs'],
      ['/cart', '/cart/add', '/cart/clear'],
    ]);
    const steps = paths.map((path) => ({ name: path, request: { path } }));
    return { site: () => ({ bytes: 9_000, ms: 30, address }), load: { steps } };
  },
  'a search that is slow to find nothing'(random) {
    const [list, emptyShare] = [listOf(random), random.between(0.01, 0.5)];
    const site = () => ({
      ...(random.chance(emptyShare) ? { ...list(0), ms: 400 } : list(20)),
      url: random.next(),
    });
    return { site, load: get('/search?q=${iteration}') };
  },
  'files that all take the same time'(random) {
    const [file, repeats] = [catalogueOf(random), random.between(0, 0.9)];
    let last = file();
    return { site: () => ({ ...(last = random.chance(repeats) ? last : file()), ms: 2 }), load: get('/${iteration}') };
  },
  'a request that waits for news'(random) {
    const [share, nothing] = [random.between(0.05, 0.6), random.pick([{ bytes: 2 }, { bytes: 0, status: 204 }])];
    const site = () =>
      random.chance(share)
        ? { ...nothing, ms: 5_000 }
        : { bytes: random.between(400, 500), ms: random.between(0, 5_000) };
    return { site, load: { ...get('/news'), ...withUsers(random) } };
  },
};

/** The methods, statuses and routes of these sites must not hide a wrong page. */
const apis: typeof soundSites = {
  'orders that are created': (random) => ({
    site: () => ({ method: 'POST', status: 201, bytes: random.between(2_000, 2_400), ms: 40 }),
    load: post,
  }),
  'calls of all kinds'(random) {
    const product = catalogueOf(random);
    const site = () => ({
      ...product(),
      path: `/${random.pick(['items', 'users', 'orders'])}/1`,
      ...(random.chance(0.2) && { method: 'DELETE', status: 204, bytes: 0, ms: 3 }),
    });
    return { site, load: get('/${iteration}') };
  },
  'pages with a word each'(random) {
    const product = catalogueOf(random);
    return { site: () => ({ ...product(), path: `/wiki/${wordOf(random)}` }), load: get('/wiki/${iteration}') };
  },
};

const allSites = { ...soundSites, ...apis };

export interface Drawn {
  readonly name: string;
  readonly site: Site;
  readonly load: Load & { readonly seconds: number };
}

/** Returns a sound site with noisy times. Some also start cold, or are slow for a while. */
export function drawSound(seed: number, names = Object.keys(allSites)): Drawn {
  const [random, name] = [new Random(seed, 'site'), names[seed % names.length]!];
  const { site, load: own } = allSites[name]!(random);
  const seconds = Math.round(scaled(random, 20, 180));
  const load = {
    seconds,
    rate: Math.round(scaled(random, 3, 100)),
    isRamp: random.chance(0.3),
    nodes: random.pick([1, 3]),
    roundTripMs: random.pick([0, 0, 20, 150]),
    ...own,
  };
  const [spread, slowFromMs] = [random.between(0.05, 0.5), random.pick([0, Infinity, random.next() * seconds * 1_000])];
  const slowToMs = slowFromMs + scaled(random, 1_000, 15_000);
  return {
    name,
    load,
    site(visit) {
      const page = site(visit);
      const factor = slowFromMs <= visit.nowMs && visit.nowMs < slowToMs ? 4 : 1;
      return { ...page, ms: page.ms * factor * Math.exp(spread * normal(random)) };
    },
  };
}

const wrongPages = {
  apology: { bytes: 180, ms: 0.5 },
  'error after a timeout': { bytes: 27, ms: 600 },
  'error after the usual time': { bytes: 60 },
  'empty page': { bytes: 0, ms: 0.5 },
  'sign-in page': { bytes: 4_000, ms: 30, address: '/login' },
};

/** Returns a site that answers all or a third of its requests with a wrong page, from `fromMs` on. */
export function drawWrong(seed: number): Drawn & { readonly fromMs: number } {
  const random = new Random(seed, 'wrong');
  const sound = drawSound(seed, ['one page', 'random products', 'replayed log', ...Object.keys(apis)]);
  const [name, page] = random.pick(Object.entries(wrongPages));
  const [fromMs, share] = [sound.load.seconds * random.between(300, 600), random.pick([1, 1 / 3])];
  return {
    name: `${sound.name}, then ${name} for ${share.toFixed(2)}`,
    load: { ...sound.load, rate: Math.max(10, sound.load.rate!) },
    fromMs,
    site(visit) {
      const right = sound.site(visit);
      return visit.nowMs >= fromMs && random.chance(share) ? { ...right, status: 200, ...page } : right;
    },
  };
}
