import { expect, it } from 'vitest';
import { JobCluster } from '../../../../node/src/cli/kube/job-cluster.ts';
import { digestAnnotation } from '../../../../node/src/cli/kube/objects.ts';
import type { RunRequest } from '../../../../node/src/cli/kube/session.ts';

it.each([
  ['unsaved', false],
  ['saved', true],
  ['missing', true],
] as const)('after a result that is %s, deleting the Job is %s', async (result, isDeleted) => {
  const [verbs, said]: [string[], string[]] = [[], []];
  const metadata = { name: 'load', creationTimestamp: '2027-01-01', annotations: { [digestAnnotation]: 'd' } };
  const { signal } = new AbortController();
  const cluster = new JobCluster({
    host: { interrupts: { first: signal, second: signal }, say: (line: string) => said.push(line) },
    kubectl: {
      flags: [],
      list: () => Promise.resolve([{ metadata, spec: { parallelism: 3 }, status: {} }]),
      run: ([verb, kind]: string[]) => (verbs.push(verb!), Promise.resolve(kind === 'secret' ? '{"data":{}}' : '')),
    },
    spec: { name: 'load', digest: 'd', ttlMs: 1_800_000, values: { secrets: {}, env: {}, settings: {} } },
    loaded: { plan: { durationMs: 1_000, scenarios: [] } },
  } as unknown as RunRequest);
  await cluster.create();
  expect([await cluster.remove(result), verbs.includes('delete')]).toEqual([isDeleted, isDeleted]);
  expect(said.at(-1)).toContain(isDeleted ? 'nothing is left' : 'repeat this command');
});
