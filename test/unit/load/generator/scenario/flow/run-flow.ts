import { planOf } from '../../../plan/a-plan.ts';
import { runAgainst, type SimulatedRun, type Site } from '../../simulated-site.ts';

type Answer = ReturnType<NonNullable<Site['answer']>> & { readonly ms?: number };

export const get = (path: string, more: object = {}): object => ({ request: { method: 'GET', path }, ...more });

export interface FlowRun extends SimulatedRun {
  readonly paths: readonly string[];
  /** The head and the body of each request. */
  readonly requests: readonly string[];
  /** The Cookie header of each request. */
  readonly cookies: readonly string[];
  /** When each request arrived, rounded to 10 ms. */
  readonly timesMs: readonly number[];
}

/**
 * Runs a scenario against a simulated site, by default one iteration of it. `answer` gets the path and how often it has
 * been asked for, this request included. A response takes 100 ms unless it says otherwise.
 */
export function runFlow(
  scenario: object,
  answer: (path: string, count: number) => Partial<Answer> = () => ({}),
  {
    config = {},
    load = { model: 'rps', target: 1 },
    data,
    stops,
  }: { readonly stops?: () => boolean; readonly data?: object; readonly config?: object; readonly load?: object } = {},
): FlowRun {
  const text = JSON.stringify({
    version: '1.0',
    config: { baseUrl: 'https://127.0.0.1', duration: '1s', ...config },
    load,
    data,
    scenarios: [{ name: 'only', ...scenario }],
  });
  const paths: string[] = [];
  const requests: string[] = [];
  const cookies: string[] = [];
  const timesMs: number[] = [];
  const counts = new Map<string, number>();
  let latest: Answer = { status: 200 };
  const site: Site = {
    handshakeCpuMs: 0,
    responseMs: () => latest.ms ?? 100,
    answer(atMs, request) {
      const path = request.split(' ')[1]!;
      paths.push(path);
      requests.push(request);
      cookies.push(/^Cookie: (.*)/m.exec(request)?.[1] ?? '');
      timesMs.push(Math.round(atMs / 10) * 10);
      counts.set(path, (counts.get(path) ?? 0) + 1);
      return (latest = { status: 200, ...answer(path, counts.get(path)!) });
    },
  };
  return { ...runAgainst(site, planOf(text), stops), paths, requests, cookies, timesMs };
}
