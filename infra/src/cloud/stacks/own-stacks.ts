import { createHash, randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, rmSync, statSync } from 'node:fs';
import { homedir, hostname } from 'node:os';
import { dirname, extname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parse, stringify } from 'yaml';
import { replaceFile } from '../../../../node/src/lib/files/replace-file.ts';
import { readStateFile } from '../../../../node/src/lib/files/state-file.ts';
import { startTimeOf } from '../../../../node/src/lib/process/start-time.ts';
import type { StackConfig } from '../../config/schema.ts';
import { CloudFailure } from '../../failure.ts';

/** The Pulumi program: TypeScript in a clone, and compiled in the package. */
const program = fileURLToPath(new URL(`../../../index${extname(import.meta.url)}`, import.meta.url));

export interface StackDefinition {
  readonly config: StackConfig;
  /** The keys `tutti:...` that were set, without the prefix. */
  readonly values: Readonly<Record<string, unknown>>;
}

export interface StackRecord {
  readonly project: string;
  /**
   * A `temporary` stack is deleted by the command that created it. A `kept` stack stays until `destroy`. An `empty`
   * stack has no resources, except perhaps a network that Cloud Run still holds.
   */
  readonly state: 'temporary' | 'kept' | 'empty';
}

/** The texts of the files that describe a stack, besides Pulumi's state. A file that does not exist is null. */
export type StackFiles = Readonly<Record<'record' | 'config' | 'results', string | null>>;

/** For a stack whose state is in a bucket (./state-bucket.ts). */
interface RemoteState {
  readonly url: string;
  readonly passphrase: string;
  /** The temporary folder for the files of the stack. */
  readonly copy: string;
}

/**
 * A stack that was defined by flags. tutti keeps its Pulumi project, configuration, state and passphrase in one folder,
 * so that the user needs to know none of them.
 */
export class OwnStack {
  readonly name: string;
  readonly folder: string;
  readonly #stacksFolder: string;
  readonly #remote: RemoteState | null;
  #wasForgotten = false;

  constructor(stacksFolder: string, name: string, remote: RemoteState | null = null) {
    this.name = name;
    this.folder = join(remote === null ? stacksFolder : join(remote.copy, 'cloud'), name);
    this.#stacksFolder = stacksFolder;
    this.#remote = remote;
  }

  get files(): StackFiles {
    return {
      record: this.#read('stack.json'),
      config: this.#read(this.#configFile),
      results: readStateFile(this.#resultsFile),
    };
  }

  /** Fills a new folder with the `files` that a command has saved, perhaps on another computer. */
  restore({ record, config, results }: StackFiles): void {
    mkdirSync(this.folder, { recursive: true, mode: 0o700 });
    if (record !== null) this.#write('stack.json', record);
    if (config !== null) this.#write(this.#configFile, config);
    if (results !== null) this.rememberResults(results);
  }

  /** Null until the stack is saved. */
  get record(): StackRecord | null {
    const text = this.#read('stack.json');
    return text === null ? null : (JSON.parse(text) as StackRecord);
  }

  /** The id of another process that is changing the stack, or null. */
  get user(): number | null {
    const pid = Number(this.#read('pid'));
    if (!(pid > 0) || pid === process.pid) return null;
    try {
      process.kill(pid, 0);
    } catch {
      return null;
    }
    // In a container without an init, a killed command can stay a zombie, which still accepts signals.
    return startTimeOf('/proc', pid) === undefined ? null : pid;
  }

  /** Throws CloudFailure if another process is changing the stack. */
  requireUnused(): void {
    const { user } = this;
    if (user === null) return;
    throw CloudFailure.input(
      `process ${user} is using stack ${this.name}; wait for it, or choose another name with --stack; ` +
        `if that process is not tutti, delete ${join(this.folder, 'pid')}`,
    );
  }

  /** Takes the stack for changes until this process ends. Throws as `requireUnused` does. */
  claim(): void {
    this.requireUnused();
    mkdirSync(this.folder, { recursive: true, mode: 0o700 });
    this.#write('pid', String(process.pid));
    // A Pulumi that was killed leaves its lock behind.
    rmSync(join(this.folder, '.pulumi', 'locks'), { recursive: true, force: true });
  }

  /** Claims the stack and replaces its configuration. Throws CloudFailure if it exists in another project. */
  save({ config: { project }, values }: StackDefinition, state: StackRecord['state']): void {
    const before = this.record?.project ?? project;
    if (before !== project)
      throw CloudFailure.input(`stack ${this.name} is in project ${before}; choose another name with --stack`);
    this.claim();
    if (this.#passphrase === null) this.#write('passphrase', randomBytes(32).toString('base64url'));
    const file = this.#configFile;
    const own = Object.entries(values).map(([key, value]) => [
      `tutti:${key}`,
      typeof value === 'number' || typeof value === 'boolean' ? String(value) : value,
    ]);
    // The rest of the file holds the salt of the passphrase.
    const rest = parse(this.#read(file) ?? '{}') as object;
    this.#write(file, stringify({ ...rest, config: { 'gcp:project': project, ...Object.fromEntries(own) } as object }));
    this.#writeRecord({ project, state });
  }

  mark(state: StackRecord['state']): void {
    this.#writeRecord({ ...this.record, state });
  }

  /** The results bucket that the stack left when it was deleted. Null once the stack is deployed again. */
  get keptResults(): { readonly url: string; readonly deletedAtMs: number } | null {
    const url = this.#isDeployed ? null : readStateFile(this.#resultsFile);
    return url === null ? null : { url, deletedAtMs: statSync(this.#resultsFile).mtimeMs };
  }

  /** Notes the gs:// URL of the results in a file that outlives the folder of the stack. */
  rememberResults(url: string): void {
    mkdirSync(dirname(this.#resultsFile), { recursive: true });
    replaceFile(this.#resultsFile, url, 0o600);
  }

  forgetResults(): void {
    rmSync(this.#resultsFile, { force: true });
  }

  /** Makes the folder a Pulumi project of the currently installed program, and returns the environment for Pulumi. */
  prepare(): Readonly<Record<string, string>> {
    const runtime = { name: 'nodejs', options: { typescript: false } };
    this.#write('Pulumi.yaml', stringify({ name: 'tutti', runtime, main: program }));
    return {
      PULUMI_BACKEND_URL: this.#remote?.url ?? `file://${this.folder}`,
      PULUMI_CONFIG_PASSPHRASE: this.#passphrase ?? '',
      PULUMI_SKIP_UPDATE_CHECK: 'true',
    };
  }

  get isPrepared(): boolean {
    return existsSync(join(this.folder, 'Pulumi.yaml'));
  }

  /** Returns the file for the logs of a run that failed at this time. It outlives the folder of the stack. */
  failureFile(at: Date): string {
    const time = at.toISOString().replace(/:|\.\d+/g, '');
    return join(this.#stacksFolder, '..', 'cloud-failures', `${time}-${this.name}.log`);
  }

  forget(): void {
    rmSync(this.folder, { recursive: true, force: true });
    this.#wasForgotten = true;
  }

  /** Whether this command has deleted the stack, and has not saved it again. */
  get isForgotten(): boolean {
    return this.#wasForgotten && this.record === null;
  }

  get #passphrase(): string | null {
    return this.#remote?.passphrase ?? this.#read('passphrase');
  }

  get #configFile(): string {
    return `Pulumi.${this.name}.yaml`;
  }

  get #isDeployed(): boolean {
    return (this.record?.state ?? 'empty') !== 'empty';
  }

  get #resultsFile(): string {
    return join(resultsFolder(dirname(this.folder)), this.name);
  }

  #writeRecord(record: Partial<StackRecord>): void {
    this.#write('stack.json', JSON.stringify(record));
    if (this.#isDeployed) this.forgetResults();
  }

  #read(file: string): string | null {
    return readStateFile(join(this.folder, file));
  }

  #write(file: string, text: string): void {
    replaceFile(join(this.folder, file), text, 0o600);
  }
}

export function stacksFolder({ XDG_STATE_HOME: state }: NodeJS.ProcessEnv): string {
  return join(state || join(homedir(), '.local', 'state'), 'tutti', 'cloud');
}

const resultsFolder = (stacks: string): string => `${stacks}-results`;

/** Lists the deleted stacks that have left results, in the order of their deletion. */
export function deletedStacksIn(folder: string): readonly OwnStack[] {
  return (existsSync(resultsFolder(folder)) ? readdirSync(resultsFolder(folder)) : [])
    .map((name) => new OwnStack(folder, name))
    .filter(({ keptResults }) => keptResults !== null)
    .sort((a, b) => a.keptResults!.deletedAtMs - b.keptResults!.deletedAtMs);
}

/** Lists the saved stacks, sorted by name. */
export function ownStacksIn(folder: string): readonly OwnStack[] {
  const entries = existsSync(folder) ? readdirSync(folder, { withFileTypes: true }) : [];
  const names = entries.filter((entry) => entry.isDirectory()).map(({ name }) => name);
  return names
    .sort()
    .map((name) => new OwnStack(folder, name))
    .filter(({ record }) => record !== null);
}

/**
 * Returns a name that differs between users, because they may share a project. It stays the same between one user's
 * runs, because each name can leave a network behind and a project may have only a few networks.
 */
export function defaultStackName(project: string): string {
  return `run-${createHash('sha256').update([hostname(), homedir(), project].join('\0')).digest('hex').slice(0, 4)}`;
}

/** Returns a warning for each stack whose command ended before it could delete it. */
export function leftoverWarnings(stacks: readonly OwnStack[]): readonly string[] {
  return stacks.flatMap(({ name, record, user }) =>
    record?.state === 'temporary' && user === null
      ? `warning: an earlier run has left stack ${name} in project ${record.project}, and it costs money; ` +
        `to read its result: tutti cloud result --stack ${name}; to delete it: tutti cloud destroy --stack ${name}`
      : [],
  );
}
