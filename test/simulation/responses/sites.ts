// Draws sites whose responses only vary, and ways in which they answer with the wrong page.
import { Random } from '../world/random.ts';
import type { Load, Site } from './run-site.ts';

const scaled = (random: Random, min: number, max: number): number => min * (max / min) ** random.next();
const normal = (random: Random): number => Math.sqrt(random.exponential(2)) * Math.cos(2 * Math.PI * random.next());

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
    return { site, load: post };
  },
};

export interface Drawn {
  readonly name: string;
  readonly site: Site;
  readonly load: Load & { readonly seconds: number };
}

/** Returns a sound site with noisy times. Some also start cold, or are slow for a while. */
export function drawSound(seed: number, names = Object.keys(soundSites)): Drawn {
  const [random, name] = [new Random(seed, 'site'), names[seed % names.length]!];
  const { site, load: own } = soundSites[name]!(random);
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
  'empty page': { bytes: 0, ms: 0.5 },
  'sign-in page': { bytes: 4_000, ms: 30, address: '/login' },
};

/** Returns a site that answers all or a third of its requests with a wrong page, from `fromMs` on. */
export function drawWrong(seed: number): Drawn & { readonly fromMs: number } {
  const random = new Random(seed, 'wrong');
  const sound = drawSound(seed, ['one page', 'random products', 'replayed log']);
  const [name, page] = random.pick(Object.entries(wrongPages));
  const [fromMs, share] = [sound.load.seconds * random.between(300, 600), random.pick([1, 1 / 3])];
  return {
    name: `${sound.name}, then ${name} for ${share.toFixed(2)}`,
    load: { ...sound.load, rate: Math.max(10, sound.load.rate!) },
    fromMs,
    site(visit) {
      const { url = 0, ...right } = sound.site(visit);
      return { url, ...(visit.nowMs >= fromMs && random.chance(share) ? page : right) };
    },
  };
}
