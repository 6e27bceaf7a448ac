import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { exists } from '../find-program.ts';
import { Unavailable } from '../unavailable.ts';

const run = promisify(execFile);
const logFile = '/run/tutti.log';

/** There is no journal, so the output of the service goes to a file. */
const outputToFile = `[Service]\nStandardOutput=append:${logFile}\nStandardError=append:${logFile}\n`;
/**
 * Replaces Debian's own targets, on which every service depends, because they would start services that no node needs.
 */
const emptyTarget = '[Unit]\nDefaultDependencies=no\n';

/** @throws Unavailable */
export async function findSystemd(): Promise<void> {
  if (process.platform !== 'linux') throw new Unavailable('systemd needs Linux');
  if (!(await exists('/usr/lib/systemd/systemd')))
    throw new Unavailable('systemd was not found: install it (on Debian it is in the package systemd)');
  const options = ['--mount', '--net', '--uts', '--ipc', '--pid', '--cgroup', '--fork', '--kill-child'];
  const mount = 'mount -t cgroup2 cgroup2 /mnt && ip link set lo up';
  await run('unshare', [...options, '--', 'sh', '-c', mount]).catch((error: unknown) => {
    const { stderr, message } = error as { readonly stderr?: string; readonly message: string };
    throw new Unavailable(`systemd cannot be booted in namespaces: run as root (${stderr?.trim() || message})`);
  });
}

/** A machine of namespaces, with the real systemd as its first process, and tutti.service as all that it starts. */
export class SystemdMachine {
  readonly #folder = mkdtempSync(join(tmpdir(), 'tutti-systemd-'));
  readonly #process: ChildProcess;
  #pid = '';

  private constructor(unit: string, etc: Readonly<Record<string, string>>, checkout: string) {
    const files = {
      'units/tutti.service': unit,
      'units/tutti.service.d/output.conf': outputToFile,
      'units/sysinit.target': emptyTarget,
      'units/basic.target': emptyTarget,
      ...Object.fromEntries(Object.entries(etc).map(([path, text]) => [`etc/${path}`, text])),
    };
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(this.#folder, path)), { recursive: true });
      writeFileSync(join(this.#folder, path), text);
    }
    mkdirSync(join(this.#folder, 'root'));
    const script = resolve('test/support/systemd/boot.sh');
    const command = ['--mount', '--', 'sh', script, this.#folder, resolve(checkout)];
    this.#process = spawn('unshare', command, { stdio: ['pipe', 'pipe', 'inherit'] });
  }

  /** Boots with this text as tutti.service, `checkout` as /opt/tutti, and these files in /etc. */
  static async boot(unit: string, etc: Readonly<Record<string, string>>, checkout = '.'): Promise<SystemdMachine> {
    const machine = new SystemdMachine(unit, etc, checkout);
    const ended = once(machine.#process, 'exit').then(() => Promise.reject(new Error('the machine did not boot')));
    const [line] = (await Promise.race([once(machine.#process.stdout!, 'data'), ended])) as [Buffer];
    machine.#pid = line.toString().trim();
    return machine;
  }

  /** Runs a command as root in the machine and returns its output. */
  async run(program: string, ...args: readonly string[]): Promise<string> {
    const there = ['--target', this.#pid, '--mount', '--net', `--pid=/proc/${this.#pid}/ns/pid_for_children`];
    return (await run('nsenter', [...there, '--', program, ...args])).stdout;
  }

  /** A property of the service, as `systemctl show` has it. */
  async property(name: string): Promise<string> {
    return (await this.run('systemctl', 'show', 'tutti', '--value', '--property', name)).trim();
  }

  /** What the service has printed. */
  log(): Promise<string> {
    return this.run('cat', logFile);
  }

  async turnOff(): Promise<void> {
    const exited = once(this.#process, 'exit');
    this.#process.stdin!.end();
    await exited;
    rmSync(this.#folder, { recursive: true });
  }
}
