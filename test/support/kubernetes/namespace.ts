import { randomBytes } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse } from 'yaml';
import { adminConfig, clusterFolder, type Kubernetes } from './cluster.ts';
import { pipeThrough } from './tools.ts';

export type Rule = Readonly<Record<'apiGroups' | 'resources' | 'verbs', readonly string[]>>;

/** A namespace that admits only pods of the level `restricted`, with a user who has no rights elsewhere. */
export interface Namespace {
  readonly name: string;
  /** A prefix that runs a command in the cluster's network, as the user. */
  readonly enter: readonly [string, ...string[]];
  /** Runs kubectl as the user, and returns its output. Rejects if it fails. */
  kubectl(args: readonly string[], input?: string): Promise<string>;
  /** Lists kind/name of the objects that a new namespace does not have. */
  objects(): Promise<string[]>;
  delete(): Promise<void>;
}

/** Returns the objects as input for kubectl. */
export const listOf = (items: readonly object[]): string => JSON.stringify({ apiVersion: 'v1', kind: 'List', items });

/** Creates a namespace whose user has exactly these rules, or else the standard role `edit`. */
export async function createNamespace(kubernetes: Kubernetes, rules?: readonly Rule[]): Promise<Namespace> {
  const name = `test-${randomBytes(3).toString('hex')}`;
  const metadata = { name: 'user', namespace: name };
  const apiGroup = 'rbac.authorization.k8s.io';
  const rbac = { apiVersion: `${apiGroup}/v1`, metadata };
  const roleRef = rules ? { apiGroup, kind: 'Role', name: 'user' } : { apiGroup, kind: 'ClusterRole', name: 'edit' };
  const subjects = [{ kind: 'ServiceAccount', ...metadata }];
  // Our cluster checks this right, as OpenShift does. Granting it makes the namespace behave as on most clusters.
  const finalizers = { ...rbac, metadata: { name: 'finalizers', namespace: name } };
  const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
  const objects = [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name, labels } },
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata },
    ...(rules ? [{ ...rbac, kind: 'Role', rules }] : []),
    { ...rbac, kind: 'RoleBinding', roleRef, subjects },
    {
      ...finalizers,
      kind: 'Role',
      rules: [{ apiGroups: ['batch'], resources: ['jobs/finalizers'], verbs: ['update'] }],
    },
    { ...finalizers, kind: 'RoleBinding', roleRef: { apiGroup, kind: 'Role', name: 'finalizers' }, subjects },
  ];
  await kubernetes.admin(['create', '--filename=-'], listOf(objects));
  const admin = (...args: string[]): Promise<string> => kubernetes.admin([...args, '--namespace', name]);
  await admin('wait', '--for=create', 'serviceaccount/default', '--timeout=120s');
  const token = await admin('create', 'token', 'user', '--duration=24h');
  const kubeconfig = join(clusterFolder, `${name}.kubeconfig`);
  const config = {
    ...(parse(await readFile(adminConfig, 'utf8')) as object),
    users: [{ name: 'user', user: { token: token.trim() } }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'user', namespace: name } }],
  };
  await writeFile(kubeconfig, JSON.stringify(config), { mode: 0o600 });
  const enter = kubernetes.enter(kubeconfig);
  return {
    name,
    enter,
    kubectl: (args, input) => pipeThrough([...enter, 'kubectl', ...args], input),
    async objects() {
      const names = await admin('get', 'all,configmaps,secrets,pvc,pdb,networkpolicies', '--output=name');
      return names.split('\n').filter((each) => each !== '' && each !== 'configmap/kube-root-ca.crt');
    },
    async delete() {
      await kubernetes.admin(['delete', 'namespace', name, '--wait=false']);
    },
  };
}
