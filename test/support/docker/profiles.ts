import { strict as assert } from 'node:assert';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ComposeProject, Container } from './compose-project.ts';

/** What differs between the profiles of docker-compose.yml that start a cluster. */
export interface Profile {
  readonly name: string;
  /** Resolves with the containers that are nodes. */
  nodes(project: ComposeProject): Promise<readonly Container[]>;
  /** The service that prints the addresses. */
  readonly whereService: string;
  /** Starts a run with the plan that comes with docker-compose.yml. */
  putPlan(project: ComposeProject): Promise<unknown>;
  /** Changes the number of nodes. Null: it is fixed. */
  readonly scale: ((project: ComposeProject, count: number) => Promise<unknown>) | null;
  /** Whether the rehearsal kills and stops leaders. One profile with fixed services is enough. */
  readonly hasFaults: boolean;
  /** Whether killed nodes come back by themselves. */
  readonly healsItself: boolean;
}

/** A busy cluster may have no leader for longer than the command waits by default. */
const submit = ['tutti', 'submit', '/app/examples/compose.yaml', '--patience', '120'];

const inServices =
  (...services: readonly string[]): Profile['nodes'] =>
  (project) =>
    project.containers(services);

export const profiles = {
  static: {
    name: 'static',
    nodes: inServices('node-a', 'node-b', 'node-c'),
    whereService: 'where-static',
    putPlan: (project) => project.run('exec', '-T', 'node-a', ...submit),
    scale: null,
    hasFaults: true,
    healsItself: false,
  },
  consul: {
    name: 'consul',
    nodes: inServices('tutti'),
    whereService: 'where-consul',
    putPlan: (project) =>
      project.run('exec', '-T', 'consul', 'consul', 'kv', 'put', 'loadtest/config', '@/examples/compose.yaml'),
    scale: (project, count) => project.run('up', '--detach', '--no-build', '--scale', `tutti=${count}`),
    hasFaults: true,
    healsItself: false,
  },
  gcs: {
    name: 'gcs',
    nodes: inServices('gcs-a', 'gcs-b', 'gcs-c'),
    whereService: 'where-gcs',
    async putPlan(project) {
      const [gcs] = await project.containers(['gcs']);
      const path = '/upload/storage/v1/b/plans/o?uploadType=media&name=plan.yaml';
      const url = `http://127.0.0.1:${gcs!.ports.get('4443/tcp')!}${path}`;
      const { status } = await fetch(url, {
        method: 'POST',
        body: readFileSync(join(project.directory, 'examples/compose.yaml')),
      });
      assert.equal(status, 200, 'the upload to the bucket failed');
    },
    scale: null,
    hasFaults: false,
    healsItself: false,
  },
  heal: {
    name: 'heal',
    nodes: (project) => project.nodesOfApiServer(),
    whereService: 'where-heal',
    putPlan: (project) => project.run('exec', '-T', 'api-server', ...submit),
    scale: (project, count) => project.run('exec', '-T', 'api-server', 'tutti', 'scale', String(count)),
    hasFaults: false,
    healsItself: true,
  },
} satisfies Record<string, Profile>;

export type ProfileName = keyof typeof profiles;
