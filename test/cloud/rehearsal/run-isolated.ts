import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { findFakeGcs } from '../../support/gcs/find.ts';
import { findPulumi } from '../../support/pulumi/find.ts';
import { Unavailable } from '../../support/unavailable.ts';
import { findDebian } from '../machine/debian.ts';
import { controlGroupOf } from '../machine/guest.ts';
import { findGooglePrograms } from '../proof/tools.ts';
import { run } from './run-command.ts';
import { findWan } from '../../support/distance/network.ts';

/** Tries everything that the rehearsal needs from the kernel, so that an unsuitable machine is reported at once. */
const preflight = `set -e
ip link set lo up
echo 1 >/proc/sys/net/ipv4/ip_forward
ip link add preflight0 type veth peer name preflight1
iptables -A FORWARD -m conntrack --ctstate ESTABLISHED -j ACCEPT
iptables -t nat -A POSTROUTING -s 192.0.2.1 -j SNAT --to-source 192.0.2.2
for name in nsenter curl openssl mkfs.ext4 prlimit taskset hostname iptables-restore journalctl; do command -v $name; done
mount -t cgroup2 cgroup2 /sys/fs/cgroup
mkdir m
truncate -s 16M disk
mkfs.ext4 -q disk
mount disk m`;
const namespaces = ['--net', '--mount', '--uts', '--ipc', '--pid', '--mount-proc', '--fork', '--kill-child'];

/** These need installed packages: `tutti cloud run` on each runtime, and the component in an existing network. */
export const installedScenarios = ['run-gce', 'run-cloudrun', 'own-network'] as const;
/**
 * The others use plain Pulumi commands: those of the README, seven deployments in a row, an upgrade, sleep,
 * machines that cannot boot, and the target's metrics.
 */
export const scenarios = [
  'pulumi-gce',
  'pulumi-cloudrun',
  'revisions-gce',
  'revisions-cloudrun',
  'upgrade-gce',
  'upgrade-cloudrun',
  'three-days',
  'broken-boots',
  'metrics-gce',
  'metrics-cloudrun',
  ...installedScenarios,
] as const;
export type Scenario = (typeof scenarios)[number];

export interface Options {
  readonly scenario: Scenario;
  /** The path of the command; that of this clone by default. */
  readonly tutti?: string;
  readonly say: (line: string) => void;
  readonly signal: AbortSignal;
}

/**
 * Runs the rehearsal in new namespaces without access to any network, then checks that it has left nothing on this
 * machine. Rejects with the first problem. @throws Unavailable
 */
export async function rehearseIsolated(options: Options): Promise<void> {
  const { scenario, tutti = join(import.meta.dirname, '../../../node/bin/tutti'), say, signal } = options;
  const directory = mkdtempSync(join(tmpdir(), 'tutti-rehearsal-'));
  try {
    await checkMachine(directory);
    const programs = await findPulumi();
    const flags = [
      '--pulumi',
      programs.cli,
      '--language-host',
      programs.languageHost,
      '--fake-gcs',
      await findFakeGcs(),
      '--wan',
      await findWan(),
      '--debian',
      await findDebian(),
      '--scenario',
      scenario,
      '--tutti',
      tutti,
    ];
    if (/^(pulumi|revisions|broken)-/.test(scenario)) {
      const { python, gcloud } = await findGooglePrograms();
      flags.push('--gcloud', python, '--gcloud', join(gcloud, 'gcloud.py'));
    }
    signal.throwIfAborted();
    await runInside(directory, flags, options).finally(() => removeControlGroups(directory));
    const files = readdirSync(directory);
    if (files.length > 0) throw new Error(`files are left in ${directory}: ${files.join(', ')}`);
    const mounts = await run('cat', ['/proc/self/mounts']);
    if (mounts.includes(directory)) throw new Error(`a mount is left in ${directory}`);
    const loops = await run('losetup', ['--list', '--noheadings', '--output', 'BACK-FILE']);
    if (loops.includes(directory)) throw new Error(`a loop device still uses a file in ${directory}`);
    say('cleanup: no process, namespace, interface, mount, loop device or file is left');
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

async function checkMachine(directory: string): Promise<void> {
  if (process.platform !== 'linux')
    throw new Unavailable('the rehearsal needs Linux, since it simulates machines by namespaces');
  if (process.getuid?.() !== 0)
    throw new Unavailable('the rehearsal needs root, since it simulates machines by namespaces');
  const place = mkdtempSync(join(directory, 'preflight-'));
  try {
    await run('unshare', [...namespaces, '--', 'sh', '-c', `cd ${place}\n${preflight}`]);
  } catch (error) {
    throw new Unavailable(
      `this machine does not support the rehearsal; install iproute2, iptables, util-linux, e2fsprogs, systemd, curl and openssl, and allow root to use namespaces and loop devices (${(error as Error).message.trim().split('\n').at(-1)!})`,
    );
  } finally {
    rmSync(place, { recursive: true, force: true });
  }
}

/** Control groups belong to no namespace, so they outlast the machines. */
async function removeControlGroups(directory: string): Promise<void> {
  const group = `/sys/fs/cgroup/${controlGroupOf(directory)}`;
  const remove = `[ ! -d ${group} ] || find ${group} -depth -type d -exec rmdir {} +`;
  await run('unshare', ['--mount', '--', 'sh', '-ec', `mount -t cgroup2 cgroup2 /sys/fs/cgroup; ${remove}`]);
}

async function runInside(directory: string, flags: readonly string[], { say, signal }: Options): Promise<void> {
  const program = join(import.meta.dirname, 'isolated-main.ts');
  const child = spawn('unshare', [...namespaces, '--', process.execPath, program, ...flags], {
    stdio: ['pipe', 'pipe', 'pipe'],
    // All its files are created here, so that the check afterwards finds leftovers.
    env: { ...process.env, TMPDIR: directory },
    // Ctrl-C must only reach this process, which then stops the other.
    detached: true,
  });
  child.stdin.on('error', () => undefined);
  const onAbort = (): void => void child.stdin.end();
  signal.addEventListener('abort', onAbort);
  let complaint = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => (complaint += text));
  createInterface({ input: child.stdout }).on('line', say);
  const [code] = (await once(child, 'close')) as [number | null];
  signal.removeEventListener('abort', onAbort);
  if (signal.aborted) signal.throwIfAborted();
  if (code !== 0) throw new Error(`the rehearsal failed (${code ?? 'killed'}):\n${complaint.trim()}`);
}
