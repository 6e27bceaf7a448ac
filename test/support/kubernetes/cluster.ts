import { execFileSync } from 'node:child_process';
import { mkdir, readFile, stat, symlink, writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { exists } from '../find-program.ts';
import { lockMachine } from '../machine-lock.ts';
import { type ImageCommand, loadBaseImages } from './images.ts';
import { findKubernetes, pipeThrough } from './tools.ts';

/** Holds the keys, volumes and logs of the cluster. A machine runs one cluster at a time. */
export const clusterFolder = join(homedir(), '.cache/tutti/kubernetes');
export const adminConfig = join(clusterFolder, 'kubeconfig');
const keptMarker = join(clusterFolder, 'kept');

/** A real Kubernetes of one machine, in a network without a route out. */
export interface Kubernetes {
  /** Returns a prefix that runs a command in the cluster's network, with kubectl and helm on its PATH. */
  enter(kubeconfig: string): readonly [string, ...string[]];
  /** Runs kubectl as the administrator, and returns its output. Rejects if it fails. */
  admin(args: readonly string[], input?: string): Promise<string>;
  readonly images: ImageCommand;
  /** Sends SIGKILL to the first container of a pod. */
  killContainer(namespace: string, pod: string): Promise<void>;
  /** Ends the cluster, unless it is kept. */
  stop(): Promise<void>;
}

/**
 * Returns the cluster that `scripts/kubernetes up` keeps. Without one, waits until no other test has a cluster, and
 * starts a new one, which ends with this process unless `isKept`. @throws Unavailable
 */
export async function startKubernetes(isKept = false): Promise<Kubernetes> {
  const kept = await keptKubernetes();
  if (kept !== null) return kept;
  const programs = await findKubernetes();
  const release = await lockMachine('kubernetes');
  const stop = (): void => {
    process.off('exit', stop);
    endKubernetes();
    release();
  };
  try {
    // A test that was killed has left its cluster behind.
    endKubernetes();
    if (!isKept) process.once('exit', stop);
    await mkdir(clusterFolder, { recursive: true, mode: 0o700 });
    await symlink(programs[0], join(clusterFolder, 'bin'));
    await pipeThrough(['env', '--chdir', clusterFolder, join(import.meta.dirname, 'up.sh')]);
    const kubernetes = connect(await readPid(), programs, isKept ? release : stop);
    await loadBaseImages(kubernetes.images);
    if (isKept) await writeFile(keptMarker, '');
    return kubernetes;
  } catch (error) {
    stop();
    throw error;
  }
}

/** Returns the cluster that `scripts/kubernetes up` keeps, or null. */
export async function keptKubernetes(): Promise<Kubernetes | null> {
  if (!(await exists(keptMarker))) return null;
  const pid = await readPid();
  // After a reboot, the number may belong to another process.
  const cwd = `/proc/${pid}/cwd`;
  const isUp = (await exists(cwd)) && (await stat(cwd)).ino === (await stat(clusterFolder)).ino;
  return isUp ? connect(pid, await findKubernetes(), () => undefined) : null;
}

/** Ends this machine's cluster, if there is one, and deletes its files. */
export function endKubernetes(): void {
  execFileSync(join(import.meta.dirname, 'down.sh'), [clusterFolder]);
}

const readPid = async (): Promise<number> => Number(await readFile(join(clusterFolder, 'pid'), 'utf8'));

function connect(pid: number, programs: readonly string[], stop: () => void): Kubernetes {
  const variables = [`KUBECACHEDIR=${clusterFolder}/.kube/cache`, `PATH=${[...programs, process.env.PATH].join(':')}`];
  const enter: Kubernetes['enter'] = (kubeconfig) => [
    'nsenter',
    `--target=${pid}`,
    '--net',
    'env',
    `KUBECONFIG=${kubeconfig}`,
    ...variables,
  ];
  const admin: Kubernetes['admin'] = (args, input) => pipeThrough([...enter(adminConfig), 'kubectl', ...args], input);
  const ctr = ['ctr', `--address=/proc/${pid}/root/run/containerd/containerd.sock`, '--namespace=k8s.io'];
  return {
    enter,
    admin,
    images: (...args) => pipeThrough([...ctr, 'images', ...args]),
    async killContainer(namespace, pod) {
      const output = '--output=jsonpath={.status.containerStatuses[0].containerID}';
      const id = await admin(['get', 'pod', pod, '--namespace', namespace, output]);
      await pipeThrough([...ctr, 'tasks', 'kill', '--signal=SIGKILL', id.replace('containerd://', '')]);
    },
    stop: () => Promise.resolve().then(stop),
  };
}
