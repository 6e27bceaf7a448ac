import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, closeSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** The time that Compute Engine and Cloud Run give an instance to shut down. */
const shutdownMs = { machine: 90_000, preempted: 30_000, container: 10_000 };
const namespaces = ['--net', '--uts', '--mount', '--ipc', '--pid', '--mount-proc', '--fork', '--kill-child'];

/** What a machine and a container both need. */
export interface Surroundings {
  /** The directory for the console log and everything that survives a shutdown. */
  readonly home: string;
  readonly hostName: string;
  /** The file with the only certificate authority that its programs trust. */
  readonly authority: string;
  /** The addresses of host names that Google's name server resolves. */
  readonly hosts: Readonly<Record<string, string>>;
}

export const hostsFile = (hostName: string, hosts: Surroundings['hosts']): string =>
  Object.entries({ localhost: '127.0.0.1', [hostName]: '127.0.1.1', ...hosts })
    .map(([name, address]) => `${address} ${name}\n`)
    .join('');

export interface InstanceOptions extends Pick<Surroundings, 'home' | 'hostName'> {
  readonly kind: 'machine' | 'container';
  /** The CPU core that it may use. With more cores, each node would start more load generators, which takes time. */
  readonly core: number;
  /** Returns the shell script of each start. Its process becomes the guest, which shuts down at SIGTERM. */
  readonly script: () => string;
  /** Connects the network at each start, before the first program runs. */
  readonly plug: (there: { readonly pid: number }) => Promise<void>;
}

/** A machine of Compute Engine or an instance of Cloud Run: a process in its own namespaces. */
export class Instance {
  /** How long it is RUNNING before its first program starts, and STOPPING after its last has ended. */
  readonly delaysMs = { boot: 0, stopping: 0 };
  readonly #options: InstanceOptions;
  /** When it was last started. */
  startedAt = '';
  #child: ChildProcess | null = null;
  #isEndExpected = false;
  #endedAtMs = -Infinity;
  #earlierOutputChars = 0;

  constructor(options: InstanceOptions) {
    this.#options = options;
    mkdirSync(options.home, { recursive: true });
    writeFileSync(this.#consoleFile, '');
  }

  /** The id of the process that holds its namespaces. */
  get pid(): number {
    return this.#child!.pid!;
  }

  get isOn(): boolean {
    return this.#child !== null && this.#child.exitCode === null && this.#child.signalCode === null;
  }

  /** Whether its guest has powered it off. */
  get isAsleep(): boolean {
    return this.#options.kind === 'machine' && this.#child?.exitCode === 0 && !this.#isEndExpected;
  }

  /** As Compute Engine reports it. */
  get status(): 'RUNNING' | 'STOPPING' | 'TERMINATED' {
    if (this.isOn) return 'RUNNING';
    return performance.now() < this.#endedAtMs + this.delaysMs.stopping ? 'STOPPING' : 'TERMINATED';
  }

  /** Whether it ended without being stopped. */
  get hasEnded(): boolean {
    return this.#child !== null && !this.isOn && !this.#isEndExpected && !this.isAsleep;
  }

  /** What it has written to its console since its last start. For a machine, that is the serial port. */
  get output(): string {
    return readFileSync(this.#consoleFile, 'utf8').slice(this.#earlierOutputChars);
  }

  get #consoleFile(): string {
    return join(this.#options.home, 'console.log');
  }

  /** Resolves when it begins to boot. Like Google, does nothing if it is running. */
  async start(): Promise<void> {
    if (this.isOn) return;
    const { home, hostName, core, script, plug } = this.#options;
    const file = join(home, 'start.sh');
    writeFileSync(file, `set -eu\nhostname ${hostName}\n${script()}`);
    this.#earlierOutputChars += this.output.length;
    const errors = openSync(this.#consoleFile, 'a');
    // The shell waits until the network is connected.
    const command = `echo ready && read go && sleep ${this.delaysMs.boot / 1000} && exec taskset --cpu-list ${core} sh ${file}`;
    const child = spawn('unshare', [...namespaces, '--', 'sh', '-c', command], { stdio: ['pipe', 'pipe', errors] });
    closeSync(errors);
    this.#child = child;
    this.startedAt = new Date().toISOString();
    this.#isEndExpected = false;
    child.once('exit', () => (this.#endedAtMs = performance.now()));
    child.stdin!.on('error', () => undefined);
    await once(child.stdout!, 'data');
    child.stdout!.on('data', (text: Buffer) => appendFileSync(this.#consoleFile, text));
    await plug({ pid: child.pid! });
    child.stdin!.write('go\n');
  }

  /** Shuts the instance down like Google, and kills it if that takes too long. */
  stop(): Promise<void> {
    return this.#end('SIGTERM', shutdownMs[this.#options.kind]);
  }

  /** Takes a Spot machine away like Google: without notice, and with less time for the shutdown. */
  preempt(): Promise<void> {
    return this.#end('SIGTERM', shutdownMs.preempted);
  }

  /** Kills the instance at once, like a power failure. */
  powerOff(): Promise<void> {
    return this.#end('SIGKILL', shutdownMs.machine);
  }

  async #end(signal: NodeJS.Signals, killAfterMs: number): Promise<void> {
    if (!this.isOn) return;
    this.#isEndExpected = true;
    const closed = once(this.#child!, 'close');
    this.#signalFirstProcess(signal);
    const timer = setTimeout(() => this.#signalFirstProcess('SIGKILL'), killAfterMs);
    await closed;
    clearTimeout(timer);
  }

  /** Killing `unshare` would not do: a process that changes its user no longer ends with its parent. */
  #signalFirstProcess(signal: NodeJS.Signals): void {
    const first = readFileSync(`/proc/${this.pid}/task/${this.pid}/children`, 'utf8').trim();
    if (first !== '') process.kill(Number(first), signal);
  }
}
