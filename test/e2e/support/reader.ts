import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { exitCodes } from '../../../node/src/lib/exit-codes.ts';
import { withoutSettings } from '../../../scripts/lib/processes.ts';
import { expectSentAsPlanned } from '../../support/sent-warnings.ts';
import { tuttiPath } from '../../support/tutti-path.ts';

export const readGuide = (guide: string): string => readFileSync(join('docs/guides', guide), 'utf8');

interface Block {
  readonly isRun: boolean;
  readonly file: string | undefined;
  readonly text: string;
}

export function blocksOf(page: string): readonly Block[] {
  const pattern =
    /(<!-- (?:checked, not run: .*|started by the test) -->\s+)?^```(\w+)(?: title="([\w.-]+).*")?\n([^]*?)^```/gm;
  return [...page.matchAll(pattern)].map(([, exempt, language, file, text]) => ({
    isRun: language === 'sh' && exempt === undefined,
    file,
    text: text!,
  }));
}

/** Replaces each documented port of this machine, and fails on any other. */
export function withPorts(text: string, ports: Readonly<Record<string, number>>): string {
  return text.replaceAll(/(?<=127\.0\.0\.1:)\d+/g, (port) => {
    expect(Object.keys(ports)).toContain(port);
    return String(ports[port]);
  });
}

/**
 * Returns what a reader of the page does, as a script. A block with a `title` is added to the file of that name, and a
 * block of `sh` is run, unless a comment before it says why not. Thresholds allow a minute, since a busy machine may be
 * that slow.
 */
export function scriptOf(page: string, ports: Readonly<Record<string, number>>): string {
  const script = blocksOf(page)
    .map(({ isRun, file, text }) => (file === undefined ? (isRun ? text : '') : `cat >>${file} <<'END'\n${text}END\n`))
    .join('');
  return withPorts(script, ports).replaceAll(/(?<=expect: p\d+ < (baseline \+ )?)\d+m?s/g, '1m');
}

/** A busy machine may send load late, and the exit code then says so. Any other failure ends the script. */
const prelude = `
judge() { case $1 in ${exitCodes.generatorLimited} | ${exitCodes.nodesLost}) ;; *) echo "exit code $1 of: $2"; exit 1 ;; esac; }
trap 'judge $? "$BASH_COMMAND"' ERR
`;

/** Runs the script in one shell, at most until the test ends, and returns what it has printed. Rejects if a command fails. */
export async function follow(script: string, cwd: string, environment: Record<string, string> = {}): Promise<string> {
  const env = {
    ...withoutSettings(process.env),
    PATH: `${dirname(tuttiPath)}${delimiter}${process.env.PATH ?? ''}`,
    XDG_STATE_HOME: cwd,
    GENERATORS: '1',
    METRICS_ADDR: 'none',
    NO_COLOR: '1',
    ...environment,
  };
  // The shell leads a process group, so that a guide that fails leaves no node behind.
  const shell = spawn('bash', ['-c', prelude + script + 'exit 0'], { cwd, env, detached: true, stdio: 'pipe' });
  onTestFinished(() => endGroup(shell.pid!));
  let printed = '';
  for (const stream of [shell.stdout, shell.stderr]) stream.on('data', (chunk: Buffer) => (printed += String(chunk)));
  const [code] = (await once(shell, 'close')) as [number | null];
  expect(code, printed).toBe(0);
  expectSentAsPlanned(printed);
  return printed;
}

function endGroup(leader: number): void {
  try {
    process.kill(-leader, 'SIGKILL');
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code !== 'ESRCH') throw thrown;
  }
}
