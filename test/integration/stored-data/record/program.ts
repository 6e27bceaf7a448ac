import { execFile, execFileSync } from 'node:child_process';
import { existsSync, rmSync, symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { withoutSettings } from '../../../../scripts/lib/processes.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { endWithUs } from '../../../support/end-with-us.ts';
import { findCommit } from '../../../support/releases.ts';
import type { Outcome } from '../recording.ts';

const commandTimeoutMs = 300_000;
const databaseClients = ['lmdb', 'classic-level', 'pg'];

/** The installed `tutti` of a commit. */
export interface Program {
  readonly path: string;
  readonly commit: string;
  readonly version: string;
}

/** Installs a commit, with the clients of the optional databases until this process exits. @throws Unavailable */
export async function installProgram(revision: string, givenVersion?: string): Promise<Program> {
  const git = (...args: readonly string[]): string => execFileSync('git', args, { encoding: 'utf8' }).trim();
  const commit = git('rev-parse', '--verify', `${revision}^{commit}`);
  const { version } = JSON.parse(git('show', `${commit}:node/package.json`)) as { readonly version: string };
  const path = await findCommit(commit);
  for (const name of databaseClients) {
    const link = join(path, '../../../node_modules', name);
    if (existsSync(link)) continue;
    symlinkSync(resolve('node_modules', name), link);
    process.once('exit', () => rmSync(link, { force: true }));
  }
  return { path, commit, version: givenVersion ?? version };
}

export interface Place {
  readonly cwd?: string;
  readonly environment?: Readonly<Record<string, string>>;
}

/** Runs a command with --json. Rejects with its messages if it prints no JSON. */
export function runForJson(
  { path }: Program,
  args: readonly string[],
  { cwd, environment }: Place = {},
): Promise<{ readonly value: object; readonly exitCode: number }> {
  const env = { ...withoutSettings(process.env), ...environment };
  const options = { cwd, env, timeout: commandTimeoutMs, maxBuffer: 2 ** 26 };
  return new Promise((resolve, reject) => {
    const child = execFile(path, [...args, '--json'], options, (_error, stdout, stderr) => {
      try {
        resolve({ value: JSON.parse(stdout) as object, exitCode: child.exitCode! });
      } catch (cause) {
        reject(new Error(`tutti ${args.join(' ')} printed no JSON: ${stdout}${stderr}`, { cause }));
      }
    });
    endWithUs(child);
  });
}

/** Like `runForJson`, for a command that prints a result. */
export async function runForResult(program: Program, args: readonly string[], place: Place = {}): Promise<Outcome> {
  const { value, exitCode } = await runForJson(program, args, place);
  if (!('totals' in value)) throw new Error(`tutti ${args.join(' ')} printed no result: ${JSON.stringify(value)}`);
  return { result: value as RunReport, exitCode };
}
