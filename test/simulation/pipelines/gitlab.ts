import { readFileSync } from 'node:fs';
import { runInNewContext } from 'node:vm';
import { parse } from 'yaml';
import type { Checkout, Files, Job, Pipeline, Platform, Variables } from './repository.ts';

export interface Configuration {
  readonly workflow: unknown;
  readonly 'load-test': {
    readonly variables: Variables;
    readonly rules: readonly { readonly if: string; readonly variables: Variables }[];
    readonly cache: { readonly paths: readonly string[]; readonly policy: string; readonly when: string };
    readonly script: readonly string[];
    readonly artifacts: { readonly paths: readonly string[]; readonly reports: { readonly junit: string } };
  };
}

export const gitlabText = readFileSync('examples/pipelines/gitlab-ci.yml', 'utf8');

function variablesOf({ id, push, request }: Pipeline): Variables {
  const common = { CI_PIPELINE_ID: String(id), CI_DEFAULT_BRANCH: 'main', CI_PROJECT_ID: request?.isFork ? '2' : '1' };
  if (push === undefined)
    return {
      ...common,
      CI_PIPELINE_SOURCE: 'merge_request_event',
      CI_MERGE_REQUEST_PROJECT_ID: '1',
      CI_MERGE_REQUEST_TITLE: request!.title,
    };
  return {
    ...common,
    CI_PIPELINE_SOURCE: 'push',
    CI_COMMIT_BRANCH: 'main',
    CI_COMMIT_BEFORE_SHA: push.before,
    CI_COMMIT_SHA: push.after,
    CI_COMMIT_MESSAGE: push.messages.at(-1)!,
  };
}

/** Follows the job's own rules and the policy of its cache, as GitLab does. */
export class GitLab implements Platform {
  cached: Files = {};
  readonly #job: Configuration['load-test'];

  constructor(text = gitlabText) {
    this.#job = (parse(text) as Configuration)['load-test'];
  }

  async run(pipeline: Pipeline, checkout: Checkout, settings: Variables): Promise<Job> {
    const { rules, cache, script, artifacts } = this.#job;
    const given = variablesOf(pipeline);
    const rule = rules.find((each) =>
      runInNewContext(each.if.replace(/\$(\w+)/g, (_, name: string) => JSON.stringify(given[name] ?? null))),
    )!;
    const variables = { ...given, ...this.#job.variables, ...rule.variables, ...settings };
    const policy = cache.policy.replace(/\$(\w+)/, (_, name: string) => variables[name]!);
    // A fork is another project, with a cache of its own.
    if (!pipeline.request?.isFork) checkout.write(this.cached);
    const { code, stdout, stderr } = await checkout.bash(['-eo', 'pipefail'], script.join('\n'), variables);
    if (policy === 'pull-push' && (code === 0 || cache.when === 'always')) this.cached = checkout.read(cache.paths);
    const log = stdout + stderr;
    return { code, log, summary: log, artifacts: checkout.read([...artifacts.paths, artifacts.reports.junit]) };
  }
}
