import { readFileSync } from 'node:fs';
import { runInNewContext } from 'node:vm';
import { parse } from 'yaml';
import type { Checkout, Files, Job, Pipeline, Platform, Variables } from './repository.ts';

interface Step {
  readonly name?: string;
  readonly id?: string;
  readonly if?: string;
  readonly uses?: string;
  readonly with?: Variables;
  readonly env?: Variables;
  readonly run?: string;
}

export interface Workflow {
  readonly on: { readonly pull_request: { readonly types: readonly string[] } };
  readonly concurrency: unknown;
  readonly env: Variables;
  readonly jobs: { readonly 'load-test': { readonly env: Variables; readonly steps: readonly Step[] } };
}

export const githubText = readFileSync('examples/pipelines/github-actions.yml', 'utf8');

function valueAt(value: unknown, [key, ...rest]: readonly string[]): unknown {
  if (key === undefined || value === undefined) return value ?? '';
  if (key === '*') return (value as unknown[]).map((each) => valueAt(each, rest));
  return valueAt((value as Record<string, unknown>)[key], rest);
}

/** Evaluates the part of GitHub's expressions that is also JavaScript. What is missing counts as an empty text. */
function evaluate(expression: string, contexts: object, functions: object): string {
  const code = expression.replace(/'[^']*'|\b[a-z]+(?:\.[\w*-]+)+/g, (word) =>
    word.startsWith("'") ? word : JSON.stringify(valueAt(contexts, word.split('.'))),
  );
  return String(
    runInNewContext(code, {
      contains: (text: string, part: string) => text.toLowerCase().includes(part.toLowerCase()),
      join: (list: readonly string[] | '') => (list === '' ? '' : list.join(',')),
      always: () => true,
      cancelled: () => false,
      ...functions,
    }),
  );
}

function eventOf({ id, push, request }: Pipeline): object {
  if (push !== undefined)
    return {
      event_name: 'push',
      ref: 'refs/heads/main',
      event: { commits: push.messages.map((message) => ({ message })) },
    };
  const head = { repo: { full_name: request!.isFork ? 'stranger/shop' : 'team/shop' } };
  const event = { pull_request: { title: request!.title, head } };
  return { event_name: 'pull_request', ref: `refs/pull/${id}/merge`, event };
}

/** Follows the workflow's own conditions, variables and keys, as GitHub Actions does. */
export class GitHub implements Platform {
  readonly #workflow: Workflow;
  /** The newest comes first. */
  readonly #caches: { readonly key: string; readonly path: string; readonly files: Files }[] = [];
  readonly #attempts = new Map<number, number>();

  constructor(text = githubText) {
    this.#workflow = parse(text) as Workflow;
  }

  get cached(): Files {
    return this.#caches[0]?.files ?? {};
  }

  async run(pipeline: Pipeline, checkout: Checkout, settings: Variables): Promise<Job> {
    const { id } = pipeline;
    this.#attempts.set(id, (this.#attempts.get(id) ?? 0) + 1);
    const job = this.#workflow.jobs['load-test'];
    const contexts = {
      github: { ...eventOf(pipeline), repository: 'team/shop', run_id: id, run_attempt: this.#attempts.get(id) },
      vars: settings,
      secrets: settings,
      env: {},
      steps: {} as Record<string, { outcome: string }>,
    };
    const functions = { hashFiles: (path: string) => (checkout.has(path) ? 'hash' : '') };
    const fill = (text: string): string =>
      text.replace(/\$\{\{(.*?)\}\}/g, (_, expression: string) => evaluate(expression, contexts, functions));
    const fillAll = (all: Variables = {}): Variables =>
      Object.fromEntries(Object.entries(all).map(([name, text]) => [name, fill(text)]));
    contexts.env = fillAll({ ...this.#workflow.env, ...job.env });
    let [code, log, artifacts]: [number | null, string, Files] = [0, '', {}];
    for (const step of job.steps) {
      const { if: condition = 'true', uses = '', run } = step;
      const isDue = (code === 0 || /always\(|cancelled\(/.test(condition)) && fill(condition) === 'true';
      let outcome = isDue ? 'success' : 'skipped';
      if (isDue && run !== undefined && step.name !== 'Install tutti') {
        const own = { GITHUB_RUN_ID: String(id), GITHUB_STEP_SUMMARY: `${checkout.folder}/summary` };
        const ended = await checkout.bash(['-e'], fill(run), { ...contexts.env, ...fillAll(step.env), ...own });
        log += ended.stdout + ended.stderr;
        if (ended.code !== 0) outcome = 'failure';
        if (code === 0) code = ended.code;
      }
      if (isDue && uses.startsWith('actions/cache/')) this.#useCache(uses, fillAll(step.with), checkout);
      if (isDue && uses.startsWith('actions/upload-artifact')) artifacts = checkout.read(step.with!.path!.split('\n'));
      if (step.id !== undefined) contexts.steps[step.id] = { outcome };
    }
    return { code, log, artifacts, summary: checkout.read(['summary']).summary ?? '' };
  }

  #useCache(action: string, { key, path, 'restore-keys': prefix }: Variables, checkout: Checkout): void {
    const find = (start = key!): Files | undefined =>
      this.#caches.find((each) => each.path === path && each.key.startsWith(start))?.files;
    if (action.includes('/restore@')) checkout.write(find() ?? find(prefix) ?? {});
    else if (this.#caches.every((each) => each.key !== key))
      this.#caches.unshift({ key: key!, path: path!, files: checkout.read([path!]) });
    // Older caches are never the newest match, and a long history would fill the memory.
    this.#caches.splice(20);
  }
}
