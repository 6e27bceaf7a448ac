import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { onTestFinished } from 'vitest';
import { type Ended, run } from '../../e2e/support/tutti.ts';

/** What starts a job. To repeat the job, run the same pipeline again. */
export interface Pipeline {
  readonly id: number;
  readonly plan: string;
  /** Present for a pull or merge request. */
  readonly request?: { readonly title: string; readonly isFork: boolean };
  /** Present for a push to the main branch. */
  readonly push?: { readonly messages: readonly string[]; readonly before: string; readonly after: string };
}

export interface Job {
  /** The exit code of the first script that failed, or 0. */
  readonly code: number | null;
  readonly log: string;
  /** Where a user looks first: the job's summary, or else its log. */
  readonly summary: string;
  readonly artifacts: Files;
}

export type Files = Readonly<Record<string, string>>;
export type Variables = Readonly<Record<string, string>>;

/** A CI system with one workflow and its cache. It runs every script but the one that installs tutti. */
export interface Platform {
  /** The files that the next job would get from the cache. */
  readonly cached: Files;
  /** `settings` are the variables and secrets of the repository, which a fork does not get. */
  run(pipeline: Pipeline, checkout: Checkout, settings: Variables): Promise<Job>;
}

/** The folder of one job, which begins empty. */
export class Checkout {
  readonly folder: string;
  readonly #machine: Variables;

  constructor(folder: string, machine: Variables) {
    this.folder = folder;
    this.#machine = machine;
  }

  write(files: Files): void {
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(this.folder, path)), { recursive: true });
      writeFileSync(join(this.folder, path), text);
    }
  }

  /** Reads those of these files and folders that exist. */
  read(paths: readonly string[]): Files {
    const all = readdirSync(this.folder, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => join(entry.parentPath, entry.name).slice(this.folder.length + 1));
    const chosen = all.filter((file) => paths.some((path) => file === path || file.startsWith(`${path}/`)));
    return Object.fromEntries(chosen.map((file) => [file, readFileSync(join(this.folder, file), 'utf8')]));
  }

  has(path: string): boolean {
    return existsSync(join(this.folder, path));
  }

  bash(flags: readonly string[], script: string, variables: Variables): Promise<Ended> {
    const environment = { ...this.#machine, ...variables, CHECKOUT: this.folder };
    return run('bash', [...flags, '-c', `cd "$CHECKOUT"\n${script}`], environment);
  }
}

/** A user's repository on a platform. It is deleted when the test ends. */
export class Repository {
  readonly folder = mkdtempSync(join(tmpdir(), 'tutti-pipeline-'));
  readonly platform: Platform;
  settings: Variables = {};
  readonly #machine: Variables;
  #head = '0'.repeat(40);
  #lastId = 95;

  /** `machine` has the variables of the runner, whose PATH must lead to tutti. */
  constructor(platform: Platform, machine: Variables) {
    this.platform = platform;
    this.#machine = { ...machine, GIT_DIR: join(this.folder, 'git'), XDG_STATE_HOME: join(this.folder, 'state') };
    onTestFinished(() => rmSync(this.folder, { recursive: true }));
    this.#git('init', '--bare');
  }

  /** Pushes a commit for each message to the main branch. */
  push(plan: string, ...messages: readonly [string, ...string[]]): Pipeline {
    const [before, tree] = [this.#head, this.#git('mktree')];
    for (const message of messages)
      this.#head = this.#git(
        'commit-tree',
        tree,
        '-m',
        message,
        ...(/^0+$/.test(this.#head) ? [] : ['-p', this.#head]),
      );
    return { id: ++this.#lastId, plan, push: { messages, before, after: this.#head } };
  }

  request(plan: string, title: string, { isFork = false } = {}): Pipeline {
    return { id: ++this.#lastId, plan, request: { title, isFork } };
  }

  async run(pipeline: Pipeline): Promise<Job> {
    const checkout = new Checkout(mkdtempSync(join(this.folder, 'job-')), this.#machine);
    checkout.write({ 'load/plan.yaml': pipeline.plan });
    const job = await this.platform.run(pipeline, checkout, pipeline.request?.isFork ? {} : this.settings);
    rmSync(checkout.folder, { recursive: true });
    return job;
  }

  #git(...args: readonly string[]): string {
    const author = ['-c', 'user.name=A', '-c', 'user.email=a@example.com'];
    const env = { PATH: process.env.PATH, GIT_DIR: this.#machine.GIT_DIR };
    return execFileSync('git', [...author, ...args], { env, input: '', encoding: 'utf8', stdio: 'pipe' }).trim();
  }
}
