import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { exitCodes } from '../../lib/exit-codes.ts';
import { withStreams } from '../../lib/process/machine-limits.ts';
import { CommandFailure } from '../temporary-cluster/cluster.ts';

const isWindows = process.platform === 'win32';
/** The terminal's Ctrl-C must not reach kubectl, which still has to stop the run and delete it. */
const ownGroup = { detached: !isWindows, windowsHide: true };
/** Ends kubectl when its input closes, as it does even if this process is killed. */
const untilInputCloses = 'exec 3<&0; (read -r _ <&3; kill 0) >/dev/null 2>&1 & exec kubectl "$@"';
const usualTimeoutMs = 60_000;
/** A login plugin may wait for the user in a browser. */
const loginTimeoutMs = 180_000;

export interface CallOptions {
  /** Sent as JSON on standard input, so that no secret becomes an argument. */
  readonly input?: object;
  readonly signal?: AbortSignal | undefined;
  readonly timeoutMs?: number;
}

/** A local port that leads to a port of a pod. */
export interface PortForward {
  /** Rejects with kubectl's reason if it cannot forward. */
  readonly port: Promise<number>;
  readonly ended: Promise<void>;
  close(): void;
}

/** The arguments that create the objects in `input`. The server validates them, so kubectl need not fetch the schemas. */
export const createFromInput = ['create', '--filename=-', '--validate=false'] as const;
export const listOf = (items: readonly object[]): object => ({ apiVersion: 'v1', kind: 'List', items });

/** Calls the user's kubectl, which has their login, in one namespace. All methods reject with a CommandFailure. */
export class Kubectl {
  /** Null within a pod, where kubectl has no contexts. */
  readonly context: string | null;
  readonly namespace: string;
  readonly flags: readonly string[];

  private constructor(context: string | null, namespace: string) {
    this.context = context;
    this.namespace = namespace;
    this.flags = [
      ...(context === null ? [] : [`--context=${context}`]),
      ...(namespace ? [`--namespace=${namespace}`] : []),
    ];
  }

  /** Fixes the context and the namespace, since the user may switch to others during the run. */
  static async connect(
    given: { readonly context?: string; readonly namespace?: string },
    signal: AbortSignal,
  ): Promise<Kubectl> {
    const current = ['config', 'view', '--output=jsonpath={.current-context}'];
    const context = (given.context ?? (await new Kubectl(null, '').run(current, { signal }))) || null;
    const input = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'tutti' } };
    const args = [...createFromInput, '--dry-run=client', '--output=jsonpath={.metadata.namespace}'];
    try {
      const asking = new Kubectl(context, given.namespace ?? '');
      return new Kubectl(context, await asking.run(args, { input, signal, timeoutMs: loginTimeoutMs }));
    } catch (thrown) {
      if (!(thrown instanceof CommandFailure) || thrown.exitCode === exitCodes.invalidInput) throw thrown;
      const remedy = 'check that `kubectl get pods` works, or choose another cluster with --context';
      throw new CommandFailure(`cannot reach Kubernetes: ${thrown.message}\n${remedy}`, exitCodes.noCluster);
    }
  }

  /** Resolves with the output. */
  async run(args: readonly string[], { input, signal, timeoutMs = usualTimeoutMs }: CallOptions = {}): Promise<string> {
    const child = withStreams(spawn('kubectl', [...this.flags, ...args], { ...ownGroup, signal }), 'kubectl');
    const timer = setTimeout(() => child.kill(), timeoutMs);
    // If kubectl ends before it has read its input, its own message says why.
    child.stdin.on('error', () => undefined).end(input === undefined ? '' : JSON.stringify(input));
    try {
      const [output, errors] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
      if (child.exitCode === 0) return output;
      throw new CommandFailure(child.killed ? `no response within ${timeoutMs / 1000} s` : reasonIn(errors));
    } catch (thrown) {
      if ((thrown as NodeJS.ErrnoException).code !== 'ENOENT') throw thrown;
      throw CommandFailure.input(
        'kubectl was not found on the PATH; to install it: https://kubernetes.io/docs/tasks/tools/',
      );
    } finally {
      clearTimeout(timer);
    }
  }

  /** Lists the objects of a kind that a `--selector` or `--field-selector` chooses. */
  async list<Item>(kind: string, selector: string, signal?: AbortSignal): Promise<readonly Item[]> {
    const output = await this.run(['get', kind, selector, '--output=json'], { signal });
    return (JSON.parse(output) as { readonly items: readonly Item[] }).items;
  }

  /** Judges by the server's version, because the user need not have the right to list machines. Warns if it cannot tell. */
  async isGke(signal: AbortSignal, say: (line: string) => void): Promise<boolean> {
    const output = await this.run(['version', '--output=json'], { signal }).catch((thrown: unknown) => {
      if (!(thrown instanceof CommandFailure)) throw thrown;
      // kubectl fails on a version that it cannot parse, although the cluster works.
      say(`warning: cannot tell whether this cluster is GKE, so assuming that it is not: ${thrown.message}`);
      return '{}';
    });
    const { serverVersion } = JSON.parse(output) as { readonly serverVersion?: { readonly gitVersion: string } };
    return serverVersion?.gitVersion.includes('-gke.') === true;
  }

  forward(pod: string, remotePort: number): PortForward {
    const args = [...this.flags, 'port-forward', '--address=127.0.0.1', `pod/${pod}`, `:${remotePort}`];
    const child: ChildProcessWithoutNullStreams = isWindows
      ? spawn('kubectl', args, ownGroup)
      : spawn('/bin/sh', ['-c', untilInputCloses, 'sh', ...args], ownGroup);
    withStreams(child, 'kubectl');
    const timer = setTimeout(() => child.kill(), usualTimeoutMs);
    let errors = '';
    child.stderr.setEncoding('utf8').on('data', (chunk: string) => (errors = (errors + chunk).slice(-2_000)));
    child.on('error', ({ message }) => (errors = message));
    const ended = new Promise<void>((resolve) => child.once('close', () => resolve()));
    const port = new Promise<number>((resolve, reject) => {
      child.stdout.setEncoding('utf8').on('data', (chunk: string) => {
        const [, digits] = /127\.0\.0\.1:(\d+) ->/.exec(chunk) ?? [];
        if (digits !== undefined) resolve(Number(digits));
      });
      void ended.then(() => reject(new CommandFailure(`cannot open a tunnel to ${pod}: ${reasonIn(errors)}`)));
    });
    return { port: port.finally(() => clearTimeout(timer)), ended, close: () => void child.kill() };
  }
}

/** Drops kubectl's log lines, which repeat its last message, and the words before the server's own. */
function reasonIn(errors: string): string {
  const lines = errors.split(/\r?\n/).filter((line) => line !== '' && !/^[EWI]\d{4} /.test(line));
  const prefix = /^(error: |Error from server( \(\w+\))?: )(error when creating "STDIN": )?/;
  return lines.map((line) => line.replace(prefix, '')).join('\n') || 'kubectl ended without a message';
}
