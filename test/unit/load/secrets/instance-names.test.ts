import { expect, it } from 'vitest';
import { seededRandom } from '../../../../node/src/load/generator/scenario/values/random.ts';
import { TrafficMask } from '../../../../node/src/load/secrets/traffic-mask.ts';

it.each([
  'shop-7d9f8b6c5d-x2v4q',
  'shop-api-v2-5b7d9f8c4-k9x2z',
  'shop-7d9f8b6c5d-x2v4q.shop.svc.cluster.local',
  'k8s-node-exporter-v2-x2v4q',
  'k8s-e2e-s3-gateway-v2-11',
  'k8s-e2e-shop-v2-00012-a1b',
  'k8s-europe-west1-n2-x2v4',
  'gke-prod-default-pool-1a2b3c4d-x9z2',
  'web-i-0a1b2c3d4e5f67890',
  'i-0a1b2c3d4e5f67890',
  'ip-10-0-12-34.eu-west-1.compute.internal',
  'cache-iad-kiad7000123-IAD, cache-fra-eddf8230112-FRA',
  'k8s_e2e_s3_gateway_v2_1',
])('a report shows the instance %s', (name) => {
  expect(new TrafficMask().excerpt(`served by ${name}`)).toBe(`served by ${name}`);
});

it('a name that is known as a secret stays hidden', () => {
  const mask = new TrafficMask();
  mask.learn('shop-7d9f8b6c5d-x2v4q');
  expect(mask.excerpt('shop-7d9f8b6c5d-x2v4q')).toBe('***');
});

const digits = '0123456789';
const lower = 'abcdefghijklmnopqrstuvwxyz';
const base62 = digits + lower + lower.toUpperCase();
/** In a form, each of these signs stands for a random character. */
const alphabets: Readonly<Record<string, string>> = {
  '#': `${digits}abcdef`,
  '%': digits + lower,
  '@': base62,
  '?': `${base62}-_`,
};

/** Counts the changes between a digit and a letter. Six make a word look random. */
const changesIn = (token: string): number => token.match(/\d(?=[a-z])|[a-z](?=\d)/gi)?.length ?? 0;

it.each([
  '?'.repeat(22),
  '?'.repeat(43),
  '#'.repeat(32),
  `sk-live-${'@'.repeat(24)}`,
  `sk_test_${'%'.repeat(24)}`,
  `key-${'#'.repeat(32)}-1`,
  `xoxb-123456789012-1234567890-${'@'.repeat(24)}`,
  `glpat-${'?'.repeat(20)}`,
  'sk-live-%%%%%%%%%%-%%%%%',
  'sk-live-########-%%%%',
  '%%%%-%%%%-%%%%-%%%%-%%%%',
  '%%%%%-%%%%%-%%%%%-%%%%%-%%%%%',
  '@@@@@-@@@@@-@@@@@-@@@@@',
  '####-####-####-####-####-####',
])('a report hides random tokens of the form %s', (form) => {
  const random = seededRandom(134);
  const draw = (sign: string): string => alphabets[sign]![Math.floor(random() * alphabets[sign]!.length)]!;
  const tokens = Array.from({ length: 3_000 }, () => form.replace(/[#%@?]/g, draw)).filter(
    (each) => changesIn(each) >= 6,
  );
  expect(tokens.length).toBeGreaterThan(500);
  expect(tokens.filter((token) => new TrafficMask().excerpt(token) !== '***')).toEqual([]);
});
