import { createHash, randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import {
  type KubeEvent,
  type Pod,
  problemsOf,
  refusalProblem,
  ProblemTracker,
} from '../../../../node/src/cli/kube/pod-problems.ts';
import { FileExchange, uploadFile } from '../../../../node/src/cli/kube/pod/file-exchange.ts';
import { preparePod } from '../../../../node/src/cli/kube/pod/prepare-pod.ts';
import { issueCertificate, makeAuthority } from '../../../../node/src/lib/net/certificates.ts';

function createClusterKeys(names: readonly string[]): Record<'ca' | 'cert' | 'key', string> {
  const authority = makeAuthority('test', Infinity);
  const { key, certificate } = issueCertificate(
    authority,
    names.map((name) => `DNS:${name}`),
    Infinity,
  );
  return { ca: authority.certificate, cert: certificate, key };
}

it('pods share a large file only if it is unchanged, and only with holders of their keys', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-kube-'));
  const [content, location] = [randomBytes(300_000), join(folder, 'original')];
  const file = {
    path: 'data/ü b.csv',
    bytes: content.length,
    sha256: createHash('sha256').update(content).digest('hex'),
  };
  const names = Array.from({ length: 200 }, (_, at) => `${'a'.repeat(40)}-${at}.${'a'.repeat(40)}`);
  const identity = { ...createClusterKeys(names), servername: names.at(-1)! };
  const podWith = (name: string, keys = identity): FileExchange => new FileExchange(join(folder, name), [file], keys);
  const server = await podWith('first').listen({ host: '127.0.0.1', port: 0 });
  onTestFinished(() => (server.close(), rmSync(folder, { recursive: true })));
  const address = { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
  const upload = (): Promise<void> =>
    uploadFile(file, location, { ...identity, ...address, signal: new AbortController().signal }, () => undefined);

  writeFileSync(location, 'edited');
  await expect(upload()).rejects.toThrow('has changed');
  await expect(podWith('second').fetch(file, address)).rejects.toThrow('does not have');
  writeFileSync(location, content);
  await upload();
  await podWith('second').fetch(file, address);
  expect(readFileSync(join(folder, 'second', file.path)).equals(content)).toBe(true);
  const ofOtherRun = { ...identity, ...createClusterKeys(names), ca: identity.ca };
  await expect(podWith('stranger', ofOtherRun).fetch(file, address)).rejects.toThrow();
});

it.each([
  [[], 'west-b', 'west-b'],
  [['west'], 'west-b', 'west'],
  [[], '', 'west'],
])('with the regions %j in the plan, a pod in the zone "%s" belongs to %s', async (regions, zone, expected) => {
  const setup = JSON.stringify({ hosts: [`${hostname()}.job`], regions, largeFiles: [] });
  const environment: NodeJS.ProcessEnv = { TUTTI_POD: setup, TUTTI_ZONE: zone, TUTTI_REGION: 'west' };
  await preparePod(environment);
  expect(environment.CLUSTER_REGION).toBe(expected);
});

const message = '0/3 nodes are available: 3 Insufficient cpu. preemption: 0/3 nodes are available.';
const unscheduled = { conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message }] };
const exited = (exitCode: number, reason: string, log = ''): Pod['status'] => ({
  containerStatuses: [{ restartCount: 1, lastState: { terminated: { exitCode, reason, message: log } } }],
});

it.each<readonly [string, Pod['status'], readonly KubeEvent[], boolean]>([
  ['3 Insufficient cpu; lower --nodes', unscheduled, [], true],
  ['the autoscaler adds', unscheduled, [{ reason: 'TriggeredScaleUp', involvedObject: {} }], false],
  ['raise --memory', exited(137, 'OOMKilled'), [], true],
  ['--image needs Node.js', exited(127, 'Error', 'sh: 1: tar: not found\n'), [], true],
  ['was killed', exited(137, 'Error'), [], false],
])('says "%s" at once, and only once for all pods', (text, status, events, isFatal) => {
  const problems = problemsOf(
    2,
    ['a', 'b'].map((name) => ({ metadata: { name, uid: name }, status })),
    events,
  );
  const tracker = new ProblemTracker();
  expect(tracker.update(problems, 0).added.map((each) => each.text)).toEqual([expect.stringContaining(text)]);
  expect(tracker.update(problems, 120_000)).toEqual({ added: [], overdue: isFatal ? problems[0] : null });
});

it('names the flag that a quota on CPU limits concerns', () => {
  expect(refusalProblem('exceeded quota: q, requested: limits.cpu=2').text).toContain('--cpu-limit');
});
