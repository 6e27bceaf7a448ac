import type { PlanPayload } from '../../integrations/google/secrets/plan-payload.ts';
import { sumBy } from '../../lib/sum.ts';
import { type ClusterKeys, folders, type PodSetup, ports, setupVariable } from './pod/layout.ts';

export type Texts = Readonly<Record<string, string>>;

export interface Toleration {
  readonly key: string;
  readonly operator: 'Exists' | 'Equal';
  readonly value: string | undefined;
  readonly effect: string | undefined;
}

/** Everything that the objects of a run depend on, besides its keys and tutti's own package. */
export interface JobSpec extends Omit<PodSetup, 'hosts'> {
  readonly name: string;
  /** Identifies the plan and the pods, so that a command never follows the run of another plan. */
  readonly digest: string;
  readonly nodes: number;
  readonly cpu: number;
  readonly cpuLimit: number | undefined;
  readonly memoryMib: number;
  readonly generators: number;
  readonly image: string;
  readonly imagePullSecret: string | undefined;
  readonly serviceAccount: string | undefined;
  readonly labels: Texts;
  readonly annotations: Texts;
  readonly nodeSelector: Texts;
  readonly tolerations: readonly Toleration[];
  readonly values: Required<Omit<PlanPayload, 'existingSecrets'>>;
  readonly pushesMetrics: boolean;
  readonly ttlMs: number;
  readonly limitsEvictions: boolean;
  readonly isOnGke: boolean;
}

export interface Credentials extends ClusterKeys {
  readonly token: string;
}

export interface KubeObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: object;
  readonly immutable?: true;
  readonly spec?: object;
  readonly data?: Texts;
  readonly binaryData?: Texts;
}

export const jobLabel = 'tutti/job';
export const digestAnnotation = 'tutti/digest';
export const containerName = 'node';
/** A ConfigMap holds at most 1 MiB. */
const partBytes = 1_000_000;
const noCredentials: Credentials = { ca: '', cert: '', key: '', token: '' };

/** An Indexed Job gives its pods these host names, which are the ids of the nodes too. */
export const nodeIdsOf = ({ name, nodes }: JobSpec): readonly string[] =>
  Array.from({ length: nodes }, (_, index) => `${name}-${index}`);
export const hostsOf = (spec: JobSpec): readonly string[] => nodeIdsOf(spec).map((id) => `${id}.${spec.name}`);

const labelsOf = ({ name, labels }: JobSpec): Texts => ({
  'app.kubernetes.io/name': 'tutti-run',
  ...labels,
  [jobLabel]: name,
});

const partsOf = ({ name }: JobSpec, archive: Buffer): readonly { readonly name: string; readonly content: Buffer }[] =>
  Array.from({ length: Math.ceil(archive.length / partBytes) }, (_, at) => ({
    name: `${name}-package-${String(at).padStart(2, '0')}`,
    content: archive.subarray(at * partBytes, (at + 1) * partBytes),
  }));

const mapValues = (texts: Texts, change: (text: string, name: string) => string): Texts =>
  Object.fromEntries(Object.entries(texts).map(([name, text]) => [name, change(text, name)]));

/** The key `folder.name` of the Secret becomes the file `folder/name` in a pod. */
export const secretTextsOf = ({ values }: JobSpec, credentials: Credentials): Texts => ({
  ...credentials,
  ...Object.fromEntries(
    Object.entries(values).flatMap(([folder, texts]) =>
      Object.entries(texts).map(([name, text]) => [`${folder}.${name}`, text]),
    ),
  ),
});

/** A stopped node exits with 0, and a Job would not replace its pod. So the script always fails. */
const script = `mkdir -p /tmp/tutti && cat ${folders.package}/* | tar -xz -C /tmp/tutti || exit
/tmp/tutti/node/bin/tutti kube pod &
trap 'kill $!; wait' TERM
wait $! && exit 1
`;

/** Returns the Job, with `parallelism` of its pods. At its deadline, Kubernetes deletes it and all that it owns. */
export function jobOf(spec: JobSpec, archive: Buffer, parallelism: number): KubeObject {
  const { name, imagePullSecret } = spec;
  const items = Object.keys(secretTextsOf(spec, noCredentials)).map((key) => ({ key, path: key.replace('.', '/') }));
  const sources = partsOf(spec, archive).map((part) => ({ configMap: { name: part.name } }));
  const template = {
    metadata: {
      // The proxy of a mesh would add its own time to each measurement.
      labels: { 'sidecar.istio.io/inject': 'false', ...labelsOf(spec) },
      annotations: {
        'linkerd.io/inject': 'disabled',
        ...protectionOf(spec.nodeSelector),
        ...spec.annotations,
      },
    },
    spec: {
      subdomain: name,
      restartPolicy: 'OnFailure',
      // A node hands its load over within ten seconds.
      terminationGracePeriodSeconds: 15,
      enableServiceLinks: false,
      automountServiceAccountToken: false,
      serviceAccountName: spec.serviceAccount,
      imagePullSecrets: imagePullSecret === undefined ? undefined : [{ name: imagePullSecret }],
      nodeSelector: spec.nodeSelector,
      tolerations: spec.tolerations,
      ...spreadingOf(spec),
      securityContext: {
        runAsNonRoot: true,
        runAsUser: 1000,
        runAsGroup: 1000,
        fsGroup: 1000,
        seccompProfile: { type: 'RuntimeDefault' },
      },
      containers: [containerOf(spec)],
      volumes: [
        { name: 'tmp', emptyDir: {} },
        { name: 'package', projected: { sources } },
        { name: 'secret', secret: { secretName: name, defaultMode: 0o440, items } },
      ],
    },
  };
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name, labels: labelsOf(spec), annotations: { [digestAnnotation]: spec.digest } },
    spec: {
      completionMode: 'Indexed',
      completions: spec.nodes,
      parallelism,
      activeDeadlineSeconds: Math.ceil(spec.ttlMs / 1000),
      ttlSecondsAfterFinished: 0,
      backoffLimit: 10_000,
      // Two pods must never have the same node id.
      podReplacementPolicy: 'Failed',
      template,
    },
  };
}

/** Returns the annotations that keep autoscalers from evicting a pod to save a machine. */
function protectionOf(nodeSelector: Texts): Texts {
  // GKE Autopilot takes the first annotation as a request for extended run time, which Spot Pods and custom compute
  // classes cannot have. Only its predefined classes begin with a capital letter.
  const isRefusedByGke =
    'cloud.google.com/gke-spot' in nodeSelector ||
    /^[a-z\d]/.test(nodeSelector['cloud.google.com/compute-class'] ?? '');
  return {
    ...(!isRefusedByGke && { 'cluster-autoscaler.kubernetes.io/safe-to-evict': 'false' }),
    'karpenter.sh/do-not-disrupt': 'true',
  };
}

/**
 * Spreads the pods over machines and zones. The scheduler does not spread over machines that lack the key of any
 * constraint, and many clusters have no zones, so the zone is usually a matter of affinity. GKE Autopilot forbids
 * affinity together with extended run time, but all machines of GKE have a zone.
 */
function spreadingOf({ name, isOnGke }: JobSpec): object {
  const labelSelector = { matchLabels: { [jobLabel]: name } };
  const machine = { topologyKey: 'kubernetes.io/hostname', labelSelector };
  const zone = { topologyKey: 'topology.kubernetes.io/zone', labelSelector };
  const evenly = (over: object): object => ({ maxSkew: 1, whenUnsatisfiable: 'ScheduleAnyway', ...over });
  if (isOnGke) return { topologySpreadConstraints: [evenly(machine), evenly(zone)] };
  const podAntiAffinity = { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm: zone }] };
  return { topologySpreadConstraints: [evenly(machine)], affinity: { podAntiAffinity } };
}

function containerOf(spec: JobSpec): object {
  const filesMib = Math.ceil(sumBy(spec.largeFiles, ({ bytes }) => bytes) / 2 ** 20);
  const room = { memory: `${spec.memoryMib}Mi`, 'ephemeral-storage': `${1024 + filesMib}Mi` };
  const places = ['zone', 'region'].map((kind) => {
    const [name, label] = [`TUTTI_${kind.toUpperCase()}`, `topology.kubernetes.io/${kind}`];
    const value = spec.nodeSelector[label];
    return value ? { name, value } : { name, valueFrom: { fieldRef: { fieldPath: `metadata.labels['${label}']` } } };
  });
  // Kubernetes expands $(NAME) and $$ in a value.
  const settings = Object.entries(settingsOf(spec)).map(([name, text]) => ({
    name,
    value: text.split('$').join('$$'),
  }));
  return {
    name: containerName,
    image: spec.image,
    command: ['sh', '-c', script],
    env: [...settings, ...places],
    readinessProbe: { httpGet: { path: '/ready', port: ports.api }, periodSeconds: 2, timeoutSeconds: 2 },
    resources: { requests: { cpu: String(spec.cpu), ...room }, limits: { cpu: spec.cpuLimit?.toString(), ...room } },
    terminationMessagePolicy: 'FallbackToLogsOnError',
    securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: ['ALL'] } },
    volumeMounts: [
      { name: 'tmp', mountPath: '/tmp' },
      { name: 'package', mountPath: folders.package, readOnly: true },
      { name: 'secret', mountPath: folders.secret, readOnly: true },
    ],
  };
}

function settingsOf(spec: JobSpec): Texts {
  const { values, regions, largeFiles } = spec;
  const { secret } = folders;
  const hosts = hostsOf(spec);
  const voters = nodeIdsOf(spec).slice(0, spec.nodes < 3 ? 1 : 3);
  const folderOf = (name: keyof JobSpec['values'], setting: string): Texts =>
    Object.keys(values[name]).length === 0 ? {} : { [setting]: `${secret}/${name}` };
  return {
    HOME: '/tmp',
    NODE_COMPILE_CACHE: '/tmp/compiled',
    CLUSTER_NODES: voters.map((id, at) => `${id}=${hosts[at]!}:${ports.raft}`).join(),
    CLUSTER_ELASTIC: 'true',
    CLUSTER_DATA_DIR: '/tmp/data',
    CLUSTER_BIND_ADDR: `0.0.0.0:${ports.raft}`,
    CLUSTER_HEALTH_ADDR: `0.0.0.0:${ports.api}`,
    CLUSTER_CONFIG_SOURCE: 'api',
    CLUSTER_TIMINGS: values.settings.CLUSTER_TIMINGS ?? 'auto',
    CLUSTER_TLS_CA_FILE: `${secret}/ca`,
    CLUSTER_TLS_CERT_FILE: `${secret}/cert`,
    CLUSTER_TLS_KEY_FILE: `${secret}/key`,
    API_AUTH_TOKEN_FILE: `${secret}/token`,
    HEALTH_AUTH_ENABLED: 'true',
    GENERATORS: String(spec.generators),
    ...(largeFiles.length > 0 && { CLUSTER_FILES_DIR: folders.largeFiles }),
    ...folderOf('secrets', 'PLAN_SECRETS_DIR'),
    ...folderOf('env', 'PLAN_ENV_DIR'),
    ...folderOf('settings', 'CLUSTER_SETTINGS_DIR'),
    ...mapValues(values.files, (_, name) => `${secret}/files/${name}`),
    [setupVariable]: JSON.stringify({ hosts, regions, largeFiles } satisfies PodSetup),
  };
}

/**
 * Returns the objects that the pods need, of which the Service is the first. They belong to the Job with this `uid`.
 * With `blockOwnerDeletion`, a deleted Job stays until they are gone.
 */
export function dependentsOf(
  spec: JobSpec,
  archive: Buffer,
  credentials: Credentials,
  owner: { readonly uid: string; readonly blockOwnerDeletion?: true },
): readonly KubeObject[] {
  const { name } = spec;
  const metadata = {
    name,
    labels: labelsOf(spec),
    ownerReferences: [{ apiVersion: 'batch/v1', kind: 'Job', name, ...owner }],
  };
  const pods = { [jobLabel]: name };
  const voters = { key: 'batch.kubernetes.io/job-completion-index', operator: 'In', values: ['0', '1', '2'] };
  const budget = { minAvailable: 2, selector: { matchLabels: pods, matchExpressions: [voters] } };
  const named = Object.entries(ports).map(([purpose, port]) => ({ name: `tcp-${purpose}`, port }));
  // The nodes need each other's names before they are ready.
  const service = { clusterIP: 'None', publishNotReadyAddresses: true, selector: pods, ports: named };
  const data = mapValues(secretTextsOf(spec, credentials), (text) => Buffer.from(text).toString('base64'));
  return [
    { apiVersion: 'v1', kind: 'Service', metadata, spec: service },
    { apiVersion: 'v1', kind: 'Secret', metadata, immutable: true, data },
    ...(spec.limitsEvictions ? [{ apiVersion: 'policy/v1', kind: 'PodDisruptionBudget', metadata, spec: budget }] : []),
    ...partsOf(spec, archive).map((part): KubeObject => ({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { ...metadata, name: part.name },
      immutable: true,
      binaryData: { [part.name]: part.content.toString('base64') },
    })),
  ];
}

/** Returns all objects for `--dry-run`, with empty values in the Secret and the ConfigMaps. */
export function previewOf(spec: JobSpec, archive: Buffer, namespace: string | undefined): readonly KubeObject[] {
  const owner = { uid: 'uid-of-the-job', blockOwnerDeletion: true } as const;
  const objects = [jobOf(spec, archive, spec.nodes), ...dependentsOf(spec, archive, noCredentials, owner)];
  return objects.map((object) => ({
    ...object,
    metadata: { ...object.metadata, namespace },
    ...(object.data && { data: mapValues(object.data, () => '') }),
    ...(object.binaryData && { binaryData: mapValues(object.binaryData, () => '') }),
  }));
}
