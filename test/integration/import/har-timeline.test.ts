import { describe, expect, it } from 'vitest';
import { summaryOf } from '../../../node/src/cli/import/summary.ts';
import { planWarnings } from '../../../node/src/load/validate/warnings/plan-warnings.ts';
import { importedHar } from './recording.ts';

describe('the requests of a recording', () => {
  it('get the time that a long journey needs to reach a steady load and to finish', async () => {
    const { config, parsed } = await importedHar(
      [0, 20, 40].map((second) => ({ url: `/${second}`, atMs: second * 1e3 })),
    );
    expect(config).toMatchObject({ duration: '2m', gracefulStop: '1m' });
    expect(planWarnings(parsed)).toEqual([]);
  });

  it('are tried without their pauses, if they have any', async () => {
    const nextCommand = async (atMs: number, plan = 'plan.yaml'): Promise<string | undefined> =>
      summaryOf(await importedHar([{ url: '/a' }, { url: '/b', atMs }]), plan).find((line) =>
        line.includes('tutti try'),
      );
    expect(await nextCommand(10_000)).toBe('  tutti try plan.yaml --no-think-time');
    expect(await nextCommand(100)).toBe('  tutti try plan.yaml');
    expect(await nextCommand(100, "Ann's plan.yaml")).toBe(String.raw`  tutti try 'Ann'\''s plan.yaml'`);
  });

  it('are one group for an action, parallel where they overlapped, and named by the route in their query', async () => {
    const { steps } = await importedHar([
      { url: '/board', headers: { accept: 'text/html' }, answer: '<title>Board</title>' },
      ...['cards', 'labels', 'people'].map((route, at) => ({
        url: `/api.php?route=%2Fv1%2F${route}`,
        atMs: 50 + at,
        tookMs: 40,
      })),
      { url: '/help', atMs: 10_092 },
    ]);
    const named = (route: string) => ({ name: `load ${route}` });
    expect(steps).toMatchObject([
      {
        name: 'Open Board',
        steps: [{ name: 'open Board' }, { parallel: ['cards', 'labels', 'people'].map(named) }],
        thinkTime: { min: '7s', max: '13s' },
      },
      { name: 'load help' },
    ]);
  });

  it.each([
    ['HTTP/1.1', undefined],
    ['HTTP/2.0', 'auto'],
    ['h2', 'auto'],
  ])('over %s give httpVersion %s', async (httpVersion, expected) => {
    expect((await importedHar([{ url: '/', httpVersion }])).config.httpVersion).toBe(expected);
  });
});
