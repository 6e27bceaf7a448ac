import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { issueCertificate, makeAuthority } from '../../../node/src/lib/net/certificates.ts';
import type { Kubernetes } from './cluster.ts';
import { nodeImage } from './images.ts';
import { createNamespace, listOf } from './namespace.ts';

export interface Hit {
  readonly path: string;
  /** The address of the pod that sent the request. */
  readonly address: string;
  readonly authorization?: string;
  readonly bodyBytes: number;
}

export interface Target {
  readonly baseUrl: string;
  readonly secureUrl: string;
  /** The PEM certificate that clients of `secureUrl` must trust. */
  readonly authority: string;
  /** Returns a plan whose iterations each request /hit/NUMBER. */
  plan(duration: string, ratePerSecond?: number): string;
  hits(): Promise<readonly Hit[]>;
  stop(): Promise<void>;
}

const securityContext = {
  runAsNonRoot: true,
  runAsUser: 1000,
  allowPrivilegeEscalation: false,
  capabilities: { drop: ['ALL'] },
  seccompProfile: { type: 'RuntimeDefault' },
};

/** Starts a service in a namespace of its own, which records every request and answers after `responseMs`. */
export async function startTarget(kubernetes: Kubernetes, responseMs = 20): Promise<Target> {
  const namespace = await createNamespace(kubernetes);
  const host = `target.${namespace.name}`;
  const authority = makeAuthority('test authority', 1);
  const { key, certificate } = issueCertificate(authority, [`DNS:${host}`], 1);
  const source = await readFile(join(import.meta.dirname, 'target-process.ts'), 'utf8');
  const variables = { KEY: key, CERTIFICATE: certificate, RESPONSE_MS: String(responseMs) };
  const container = {
    name: 'target',
    image: nodeImage,
    command: ['node', '--input-type=module-typescript', '--eval', source],
    env: Object.entries(variables).map(([name, value]) => ({ name, value })),
    readinessProbe: { tcpSocket: { port: 9000 }, periodSeconds: 1, failureThreshold: 60 },
    resources: { requests: { cpu: '100m' } },
    securityContext,
  };
  const metadata = { name: 'target', labels: { app: 'target' } };
  const ports = [
    { name: 'http', port: 80, targetPort: 8080 },
    { name: 'https', port: 443, targetPort: 8443 },
  ];
  const objects = [
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { selector: metadata.labels, ports } },
    { apiVersion: 'v1', kind: 'Pod', metadata, spec: { terminationGracePeriodSeconds: 1, containers: [container] } },
  ];
  await namespace.kubectl(['create', '--filename=-'], listOf(objects));
  await namespace.kubectl(['wait', 'pod/target', '--for=condition=Ready', '--timeout=120s']);
  const hitsPath = `/api/v1/namespaces/${namespace.name}/pods/target:9000/proxy/`;
  return {
    baseUrl: `http://${host}`,
    secureUrl: `https://${host}`,
    authority: authority.certificate,
    plan: (duration, ratePerSecond = 30) => `
version: "1.0"
config: { baseUrl: "http://${host}", duration: ${duration} }
load: { model: rps, target: ${ratePerSecond} }
scenarios: [{ name: hit, steps: [{ request: { method: GET, path: "/hit/\${iteration}" } }] }]
`,
    hits: async () => JSON.parse(await kubernetes.admin(['get', '--raw', hitsPath])) as Hit[],
    stop: () => namespace.delete(),
  };
}
