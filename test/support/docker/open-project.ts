import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePortRange } from '../ports.ts';
import { findDockerCompose } from './compose-program.ts';
import { ComposeProject } from './compose-project.ts';
import type { Engine } from './engine.ts';
import type { BaseImages } from './stand-ins.ts';

export const image = 'tutti-rehearsal';
const servicePorts = 10;
/** The api-server publishes one port for each of its nodes. */
const healPorts = 10;
const nodeServices = ['tutti', 'node-a', 'node-b', 'node-c', 'gcs-a', 'gcs-b', 'gcs-c', 'api-server'];
/** On a busy machine, nodes and their generators start more slowly than the defaults allow. */
const slowStart = { environment: { CLUSTER_CONFIG_TIMEOUT_SECS: '120' }, healthcheck: { timeout: '30s', retries: 30 } };
/** What Compose needs from a clone. */
export const cloneParts = [
  '.dockerignore',
  '.env',
  '.npmrc',
  'Dockerfile',
  'LICENSE',
  'docker-compose.yml',
  'examples',
  'node',
  'package-lock.json',
  'package.json',
  'proto',
];

/**
 * Copies what Compose needs from the clone into `directory`, because the manual's commands create files there. Returns
 * that project, with free ports. Without `profiles`, those of .env apply. @throws Unavailable
 */
export async function openProject(
  engine: Engine,
  options: {
    readonly profiles: readonly string[];
    readonly images: BaseImages | null;
    readonly directory: string;
    readonly signal: AbortSignal;
  },
): Promise<ComposeProject> {
  const { profiles, images, directory, signal } = options;
  for (const path of cloneParts) cpSync(path, join(directory, path), { recursive: true });
  const first = await freePortRange(servicePorts + healPorts);
  const services = {
    ...Object.fromEntries(nodeServices.map((service) => [service, slowStart])),
    // Grafana has no stand-in, and no test looks at it.
    grafana: { image, pull_policy: 'never', deploy: { replicas: 0 } },
    // Containers of our own engine have no network access, so builds use this machine's network.
    ...(engine.isOurs && { image: { build: { network: 'host' } } }),
  };
  writeFileSync(join(directory, 'docker-compose.override.yml'), JSON.stringify({ services }));
  return new ComposeProject(engine, {
    command: [...(await findDockerCompose()), ...profiles.flatMap((profile) => ['--profile', profile])],
    name: `tutti-rehearsal-${process.pid}`,
    directory,
    signal,
    environment: {
      TUTTI_IMAGE: image,
      TUTTI_PULL_POLICY: 'never',
      ...(engine.isOurs && { DOCKER_SOCKET: engine.environment.DOCKER_HOST!.replace('unix://', '') }),
      // Each profile uses only one of these two.
      CONSUL_PORT: String(first),
      GCS_PORT: String(first),
      TARGET_PORT: String(first + 1),
      PROMETHEUS_PORT: String(first + 2),
      NODE_A_PORT: String(first + 3),
      NODE_B_PORT: String(first + 4),
      NODE_C_PORT: String(first + 5),
      API_SERVER_PORT: String(first + 6),
      HEAL_FIRST_PORT: String(first + servicePorts),
      TUTTI_PORTS: `${first + 3}-${first + servicePorts - 1}`,
      ...images,
    },
  });
}
