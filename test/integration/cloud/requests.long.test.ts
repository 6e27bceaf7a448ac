import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { type Api, endpointsOf } from '../../../infra/src/google/endpoints.ts';
import { outputOf } from '../../apps/support/install.ts';
import { DiscoveryDocuments, type SentRequest } from '../../cloud/proof/discovery.ts';
import { findDiscoveryDocuments } from '../../cloud/proof/tools.ts';
import { availableOrSkip } from '../../support/available.ts';
import { SleepingStack } from '../../support/cloud/sleeping-stack.ts';
import { FakeGoogleCloud } from '../../support/cloud/fake-google-cloud.ts';

const real = endpointsOf({});
/** The metadata server has no discovery document, and two tests make up the paths of private endpoints. */
const notJudged = /^\/(computeMetadata|behind|(upload\/)?gcs\/v9)\//;

/** Runs the unit tests that use a fake of Google, and returns the requests that their servers have received. */
async function requestsOfUnitTests(): Promise<readonly SentRequest[]> {
  const search = [
    'grep',
    '--untracked',
    '-lE',
    String.raw`/fake-(google|google-cloud|secrets)\.ts`,
    'test/unit/*.test.ts',
  ];
  const files = execFileSync('git', search, { encoding: 'utf8' }).trim().split('\n');
  const folder = mkdtempSync(join(tmpdir(), 'tutti-requests-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  await outputOf([process.execPath, 'node_modules/vitest/vitest.mjs', 'run', '--maxWorkers=1', ...files], {
    NODE_OPTIONS: `--import=${pathToFileURL('test/cloud/proof/record-requests.ts').href}`,
    RECORDED_REQUESTS: join(folder, 'requests'),
    TUTTI_TEST_DEPTH: 'all',
  });
  const lines = new Set(readFileSync(join(folder, 'requests'), 'utf8').trim().split('\n'));
  return [...lines].map((line) => JSON.parse(line) as SentRequest);
}

/** Returns a function that gives the URL at Google for a path of a fake. */
async function publicUrls(): Promise<(path: string) => string> {
  const fake = await FakeGoogleCloud.start();
  const faked = Object.entries(endpointsOf(fake.environment)) as [Api, URL][];
  await fake.stop();
  return (path) => {
    for (const [api, endpoint] of faked) {
      // A request may use another version than its endpoint has.
      const { pathname } = new URL('..', endpoint);
      if (path.startsWith(pathname)) return new URL('..', real[api]).href + path.slice(pathname.length);
    }
    // Nodes are given only the host of an API.
    return (/\/secrets[/?]/.test(path) ? real.secretManager : real.storage).origin + path;
  };
}

it("the requests of tutti to Google's APIs are as their discovery documents describe them", async (context) => {
  const documents = new DiscoveryDocuments(await availableOrSkip(context, findDiscoveryDocuments));
  const publicUrlOf = await publicUrls();
  const judged = (await requestsOfUnitTests())
    .filter(({ url }) => !notJudged.test(url))
    .map((request) => ({ ...request, url: publicUrlOf(request.url) }))
    .map((request) => ({ request: `${request.method} ${request.url}`, ...documents.judge(request) }));

  expect(judged.filter(({ problems }) => problems.length > 0)).toEqual([]);
  const untested = Object.values(real).filter(({ href }) => !judged.some(({ request }) => request.includes(href)));
  expect(untested.map(String)).toEqual([]);
});

it("the waker's requests are as the discovery documents describe them", async (context) => {
  const documents = new DiscoveryDocuments(await availableOrSkip(context, findDiscoveryDocuments));
  const stack = new SleepingStack();
  stack.startFailure = () => 'the zone is full';
  expect(await stack.call()).toBe(204);
  // The only body is the text of a record.
  expect(stack.requests.flatMap((request) => documents.judge({ ...request, body: '' }).problems)).toEqual([]);
});

const pool = `${real.run.href}projects/p/locations/r/workerPools/w`;
const machine = `${real.compute.href}projects/p/zones/z/instances/m`;
const upload = `${real.storage.origin}/upload/storage/v1/b/b/o?uploadType=multipart`;

it.for([
  ['GET', `${machine}/stop`, '', 'there is no such method'],
  ['GET', pool.replace('workerPools', 'pools'), '', 'there is no such method'],
  ['GET', machine.replace('/m', '/Machine_1'), '', 'there is no such method'],
  ['GET', `${machine}/serialPort?port=5`, '', 'port: 5 is not allowed'],
  ['GET', `${pool}?view=FULL`, '', 'view: is unknown'],
  ['POST', `${machine}/detachDisk`, '', 'deviceName: is required'],
  ['PATCH', `${pool}?updateMask=scaling.count`, '', 'updateMask: there is no field scaling.count'],
  ['PATCH', pool, '{"scaling":{"count":1}}', 'body.scaling.count: is unknown'],
  ['PATCH', pool, '{"labels":["a"]}', 'body.labels: expected object, got ["a"]'],
  ['PATCH', pool, '{"launchStage":"SOON"}', 'body.launchStage: SOON is not allowed'],
  ['POST', upload, '--b\r\nContent-Type: application/json\r\n\r\n{"type":"a"}\r\n--b', 'body.type: is unknown'],
] as const)('the documents refuse %s %s %s', async ([method, url, body, problem], context) => {
  const documents = new DiscoveryDocuments(await availableOrSkip(context, findDiscoveryDocuments));
  expect(documents.judge({ method, url, body }).problems).toEqual([problem]);
});
