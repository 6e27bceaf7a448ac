import { parse } from 'yaml';
import type { Plan } from '../../../../../node/src/load/plan/plan.ts';
import type { RunReport } from '../../../../../node/src/load/result/schema/report.ts';
import { runAgainst } from '../../generator/simulated-site.ts';
import { planOf } from '../../plan/a-plan.ts';

export interface Answer {
  readonly status?: number;
  readonly bytes?: number;
  readonly ms?: number;
  readonly headers?: readonly string[];
  /** Marks a response that is not what the user asked for. */
  readonly isWrong?: boolean;
}

export interface Request {
  readonly atMs: number;
  readonly method: string;
  /** With the query. */
  readonly path: string;
  readonly text: string;
  /** Counts all requests from 0. */
  readonly number: number;
}

export type Answers = (request: Request) => Answer;
export interface Step {
  readonly name: string;
  readonly request: object;
  readonly followRedirects?: boolean;
  readonly assertions?: readonly object[];
}

export const page: Answer = { bytes: 12_000, ms: 40 };
export const apology: Answer = { bytes: 49, ms: 1, isWrong: true };
export const signInPage: Answer = { bytes: 3_000, ms: 60, headers: ['Content-Type: text/html'], isWrong: true };
export const redirect = (location: string, ...headers: string[]): Answer => ({
  status: 302,
  bytes: 0,
  ms: 2,
  headers: [`Location: ${location}`, ...headers],
});

export const get = (path: string, more: object = {}): Step => ({ name: path, request: { path, ...more } });
export const post = (path: string): Step => ({ name: `POST ${path}`, request: { method: 'POST', path } });

export const from =
  (ms: number, wrong: Answer, right = page): Answers =>
  ({ atMs }) =>
    atMs >= ms ? wrong : right;
export const token = (): string => `9f${Math.random().toString(36).slice(2).padEnd(12, '7')}`;
export const users = (count: number): object => ({ load: { model: 'concurrent', users: count } });
export const thinking = (step: Step): object => ({ ...step, thinkTime: '1s' });
export const cookieOf = (text: string, name: string): string | undefined =>
  new RegExp(`${name}=(\\w+)`).exec(text)?.[1];

export const planText = (steps: readonly object[], keys: object = {}): string =>
  JSON.stringify({
    config: { baseUrl: 'https://127.0.0.1', duration: '20s' },
    load: { model: 'rps', target: 10 },
    scenarios: [{ name: 'visit', steps }],
    ...keys,
  });

/** Runs a plan with the real engine and client. `wrong` is the site's own count of its wrong responses. */
export function runText(
  answers: Answers,
  text: string | Plan,
  roundTripMs = 0.1,
): { report: RunReport; wrong: number } {
  let [number, wrong, ms] = [0, 0, 0];
  const answer = (atMs: number, request: string) => {
    const [method = '', path = ''] = request.split(' ');
    const given = answers({ atMs, method, path, text: request, number: number++ });
    if (given.isWrong) wrong++;
    ms = given.ms ?? 10;
    return { status: given.status ?? 200, headers: given.headers ?? [], body: 'x'.repeat(given.bytes ?? 0) };
  };
  const report = runAgainst(
    { answer, responseMs: () => roundTripMs + ms, roundTripMs },
    typeof text === 'string' ? planOf(text) : text,
  ).report();
  return { report, wrong };
}

export const reportOf = (answers: Answers, steps: readonly object[] = [get('/')], keys: object = {}): RunReport =>
  runText(answers, planText(steps, keys)).report;

/** Gives each step the assertions that a report has printed for it. */
export const withPrinted = (steps: readonly Step[], { responseChanges = [] }: RunReport): readonly Step[] =>
  steps.map((step) => ({
    ...step,
    assertions: responseChanges.flatMap((change) =>
      change.step === step.name ? (parse(change.assertion) as object) : [],
    ),
  }));
