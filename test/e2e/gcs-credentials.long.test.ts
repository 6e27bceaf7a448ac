import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { exitCodes } from '../../node/src/lib/exit-codes.ts';
import { FakeGoogle } from '../unit/integrations/google/storage/fake-google.ts';
import { TestCluster } from './support/cluster.ts';
import { everyoneReports } from './support/consul.ts';
import { type Recorder, startRecorder } from './support/recorder.ts';
import { tutti } from './support/tutti.ts';

let google: FakeGoogle;
let cluster: TestCluster;
let recorder: Recorder;

beforeEach(async () => {
  google = await FakeGoogle.start();
  recorder = await startRecorder();
  cluster = await TestCluster.prepare(1);
});
afterEach(async () => {
  await cluster.stop();
  await recorder.stop();
  await google.stop();
});

/** The user may have credentials of their own. This keeps the node from finding them. */
function startNode(environment: Record<string, string>): void {
  const home = join(cluster.directory, 'home');
  mkdirSync(home, { recursive: true });
  const nothing = { HOME: home, CLOUDSDK_CONFIG: home, GOOGLE_APPLICATION_CREDENTIALS: '', GCE_METADATA_IP: '' };
  cluster.startNode(
    'a',
    { 'config-source': 'gcs' },
    {
      ...nothing,
      GCS_CONFIG_BUCKET: 'plans',
      GCS_CONFIG_OBJECT: 'plan.yaml',
      GCS_API_ENDPOINT: `http://${google.host}`,
      ...environment,
    },
  );
}

it('a node on Google Cloud reads its plan with its machine’s token, without any setting', async () => {
  const text = `
version: "1.0"
config: { baseUrl: "${recorder.baseUrl}", duration: 1s }
load: { model: rps, target: 20 }
scenarios: [{ name: hit, steps: [{ request: { method: GET, path: "/hit/\${iteration}" } }] }]
`;
  google.onRequest = (asked) => (google.requests.length === 1 ? asked.answer(404) : asked.give(17, text));
  const metadata = { GCE_METADATA_HOST: google.host, METADATA_SERVER_DETECTION: 'assume-present' };
  startNode({ ...metadata, GCS_API_ENDPOINT_AUTH: 'adc' });
  await cluster.runReaches('finished');
  // On a busy machine the node may have asked once more.
  expect(google.requests.length).toBeGreaterThanOrEqual(2);
  expect(new Set(google.requests.map(({ authorization }) => authorization))).toEqual(new Set(['Bearer the-token']));
  expect(cluster.log('a')).toContainEqual(
    expect.objectContaining({ msg: 'submitted the plan from its source', submission: 'gs://plans/plan.yaml#17' }),
  );
});

it('a node without credentials does not request the plan, and reports what to do', async () => {
  startNode({ METADATA_SERVER_DETECTION: 'none', GCS_API_ENDPOINT_AUTH: 'adc' });
  await everyoneReports(cluster, /no Google credentials; .*gcloud auth application-default login/);
  expect(google.requests).toEqual([]);
});

it('`tutti reload` says how to allow a node to read its plan', async () => {
  const message = 'node@p.iam does not have storage.objects.get access to the Google Cloud Storage object.';
  google.onRequest = (asked) => asked.answer(403, JSON.stringify({ error: { code: 403, message } }));
  startNode({});
  await everyoneReports(cluster, /access denied \(403\)/);
  const url = `http://${cluster.members[0]!.api}`;
  const { code, stderr } = await tutti(['reload', '--node', url]);
  expect([code, stderr]).toEqual([
    exitCodes.unexpected,
    expect.stringMatching(/403.*; to allow it, run: gcloud storage buckets add-iam-policy-binding gs:\/\/plans /),
  ]);
});
