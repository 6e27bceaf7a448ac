import { expect, it } from 'vitest';
import { rolloutProblem, type ServiceState } from '../../../infra/src/pulumi/rollout.ts';

const path = 'projects/p/locations/us-east1/services/shop/revisions';
const latest = (percent: number) => ({ type: 'TRAFFIC_TARGET_ALLOCATION_TYPE_LATEST', revision: '', percent });
const pinned = (revision: string, percent: number) => ({
  type: 'TRAFFIC_TARGET_ALLOCATION_TYPE_REVISION',
  revision,
  percent,
});
const failed = [{ state: 'CONDITION_FAILED', message: 'no port' }];
const sound: ServiceState = {
  name: 'shop',
  location: 'us-east1',
  project: 'p',
  templates: [{ containers: [{ image: 'proxy:1' }, { image: 'shop:2' }] }],
  latestCreatedRevision: `${path}/shop-2`,
  latestReadyRevision: `${path}/shop-2`,
  reconciling: false,
  terminalConditions: [{ state: 'CONDITION_SUCCEEDED', message: '' }],
  trafficStatuses: [latest(100)],
};

it.for<[string, Partial<ServiceState>]>([
  ['follows the latest revision', {}],
  ['lists no traffic', { trafficStatuses: [] }],
  ['is pinned to the new revision', { trafficStatuses: [pinned('shop-2', 60), latest(40)] }],
  ['keeps a tag on an older revision', { trafficStatuses: [latest(100), pinned('shop-1', 0)] }],
])('a service serves its image if it %s', ([, changes]) => {
  expect(rolloutProblem({ ...sound, ...changes }, 'shop:2')).toBeNull();
});

it.for<[Partial<ServiceState>, RegExp]>([
  [{ templates: [{ containers: [{ image: 'shop:1' }] }] }, /last asked for shop:1; .* --refresh/],
  [{ reconciling: true }, /has not ended/],
  [{ latestReadyRevision: `${path}/shop-1`, terminalConditions: failed }, /failed \(no port\), and shop-1 is still/],
  [{ latestReadyRevision: `${path}/shop-1` }, /has failed, and shop-1 is still/],
  [{ latestReadyRevision: '', latestCreatedRevision: '' }, /has failed; /],
  [{ terminalConditions: failed }, /has failed \(no port\); /],
  [{ trafficStatuses: [latest(99), pinned('shop-1', 1)] }, /^1 % .* to shop-1; .* shop --to-latest --region=us-east1/],
  [{ trafficStatuses: [pinned('shop-1', 100)], latestReadyRevision: `${path}/shop-1` }, /^100 % .* to shop-1/],
])('a service with %j does not', ([changes, problem]) => {
  expect(rolloutProblem({ ...sound, ...changes }, 'shop:2')).toMatch(problem);
});
