import { describe, expect, it, onTestFinished } from 'vitest';
import { mirroredTo } from '../../cloud/engine/mirror.ts';
import { changedPaths } from '../../cloud/provider/changes.ts';
import { FakeProject, type PartialFailure, type ResourceHooks } from '../../cloud/provider/fake-project.ts';
import { gcpKinds } from '../../cloud/provider/gcp.ts';
import { FakeProvider, type Stored } from '../../cloud/provider/provider.ts';
import { secret, unknownMarker, type Values } from '../../cloud/provider/values.ts';
import { FakeGoogleCloud } from '../../support/cloud/fake-google-cloud.ts';

const config = { project: 'my-project' };
const apis = ['compute', 'iam', 'storage', 'secretmanager', 'run'];
const urn = (type: string, name = 'one'): string => `urn:pulumi:dev::tutti::tutti:infra:Home$${type}::${name}`;
const types = {
  service: 'gcp:projects/service:Service',
  network: 'gcp:compute/network:Network',
  firewall: 'gcp:compute/firewall:Firewall',
  address: 'gcp:compute/address:Address',
  instance: 'gcp:compute/instance:Instance',
  bucket: 'gcp:storage/bucket:Bucket',
  object: 'gcp:storage/bucketObject:BucketObject',
};
const machine = {
  name: 'one',
  zone: 'us-east1-b',
  machineType: 'e2-small',
  bootDisk: { initializeParams: { image: 'cos' } },
  networkInterfaces: [{ network: 'n', accessConfigs: [{ natIp: '203.0.113.1' }] }],
};

async function open(hooks?: ResourceHooks): Promise<{ provider: FakeProvider; cloud: FakeProject }> {
  const cloud = new FakeProject(gcpKinds, hooks);
  const provider = new FakeProvider({ name: 'gcp', kinds: gcpKinds, cloud, requiredConfig: ['project'] });
  for (const api of apis)
    await provider.create(types.service, config, { service: `${api}.googleapis.com`, disableOnDestroy: false }, false);
  return { provider, cloud };
}

const stored = (inputs: Values): Stored => ({ inputs, outputs: inputs });

const problemsOf = async (type: string, inputs: Values): Promise<readonly string[]> => {
  const { provider } = await open();
  return provider.check(type, urn(type), {}, inputs).problems.map(({ path }) => path);
};

describe('the fake provider rejects', () => {
  it('unknown and missing properties and wrong types', async () => {
    expect(await problemsOf(types.instance, machine)).toEqual([]);
    const wrong = { ...machine, networkInterfaces: [{ accessConfigs: [{ natIP: 'x' }] }] };
    expect(await problemsOf(types.instance, wrong)).toEqual(['networkInterfaces[0].accessConfigs[0].natIP']);
    expect(await problemsOf(types.instance, { ...machine, scheduling: { maxRunDuration: {} } })).toEqual([
      'scheduling.maxRunDuration.seconds',
    ]);
    expect(await problemsOf(types.instance, { ...machine, attachedDisks: 'one' })).toEqual(['attachedDisks']);
    expect(await problemsOf(types.instance, { ...machine, canIpForward: 'yes' })).toEqual(['canIpForward']);
  });

  it('conflicting properties and invalid names', async () => {
    const rule = { name: 'r', network: 'n', allows: [{ protocol: 'tcp' }], sourceServiceAccounts: ['a'] };
    expect(await problemsOf(types.firewall, rule)).toEqual([]);
    expect(await problemsOf(types.firewall, { ...rule, targetTags: ['x'] })).toEqual(['targetTags']);
    expect(await problemsOf(types.firewall, { ...rule, allows: [] })).toEqual(['allows']);
    expect(await problemsOf(types.network, { name: 'Not_so' })).toEqual(['name']);
  });

  it('many service accounts at once, but not one after the other', { tags: 'long' }, async () => {
    const create = (cloud: FakeProject, at: number): Promise<unknown> =>
      cloud.make('gcp:serviceaccount/account:Account', config.project, { accountId: `account-${at}` });
    const numbers = [...Array(11).keys()];
    const [hasty, patient] = [(await open()).cloud, (await open()).cloud];
    await expect(Promise.all(numbers.map((at) => create(hasty, at)))).rejects.toThrow('429');
    for (const at of numbers) await create(patient, at);
  });

  it('automatic replication under gcp.resourceLocations', async () => {
    const { cloud } = await open();
    cloud.allowedLocations = ['us-east1'];
    const create = (replication: Values): Promise<unknown> =>
      cloud.make('gcp:secretmanager/secret:Secret', config.project, { secretId: 's', replication });
    await expect(create({ auto: {} })).rejects.toThrow('gcp.resourceLocations');
    await create({ userManaged: { replicas: [{ location: 'us-east1' }] } });
  });

  it('the deletion of a subnet soon after that of its worker pool', async () => {
    const { cloud } = await open();
    const network = (await cloud.make(types.network, config.project, { name: 'n' })).id;
    const subnet = await cloud.make('gcp:compute/subnetwork:Subnetwork', config.project, {
      name: 's',
      region: 'r',
      network,
    });
    const template = { vpcAccess: { networkInterfaces: [{ subnetwork: subnet.id }] } };
    const inputs = { name: 'p', location: 'r', deletionProtection: false, template };
    const pool = await cloud.make('gcp:cloudrunv2/workerPool:WorkerPool', config.project, inputs);
    await cloud.delete(pool.type, config.project, pool.id);
    await expect(cloud.delete(subnet.type, config.project, subnet.id)).rejects.toThrow(
      'resourceInUseByAnotherResource',
    );
    cloud.held.clear();
    await cloud.delete(subnet.type, config.project, subnet.id);
  });

  it('unsupported types of resources', async () => {
    const { provider } = await open();
    expect(() => provider.check('gcp:pubsub/topic:Topic', urn('x'), {}, {})).toThrow('gcp:pubsub/topic:Topic');
  });

  it('disabled APIs, duplicate names, missing resources, and the deletion of resources in use', async () => {
    const fresh = new FakeProvider({
      name: 'gcp',
      kinds: gcpKinds,
      cloud: new FakeProject(gcpKinds),
      requiredConfig: ['project'],
    });
    await expect(fresh.create(types.network, config, { name: 'n' }, false)).rejects.toThrow('SERVICE_DISABLED');
    const { provider } = await open();
    const { id } = await provider.create(types.network, config, { name: 'n' }, false);
    await expect(provider.create(types.network, config, { name: 'n' }, false)).rejects.toThrow('alreadyExists');
    const rule = { name: 'r', network: id, allows: [{ protocol: 'tcp' }] };
    await expect(provider.create(types.firewall, config, { ...rule, network: 'none' }, false)).rejects.toThrow(
      'notFound',
    );
    const firewall = await provider.create(types.firewall, config, rule, false);
    await expect(provider.delete(types.network, config, id)).rejects.toThrow('resourceInUse');
    await provider.delete(types.firewall, config, firewall.id);
    await provider.delete(types.network, config, id);
  });

  it('a missing project', async () => {
    const { provider } = await open();
    expect(provider.checkConfig({}).map(({ path }) => path)).toEqual(['project']);
  });
});

describe('an update', () => {
  const differ = async (type: string, before: Values, after: Values): Promise<object> =>
    (await open()).provider.diff(type, stored(before), after);

  it('changes attributes and addresses in place, but replaces a machine for a new image or name', async () => {
    const inPlace = {
      ...machine,
      metadata: { a: '2' },
      networkInterfaces: [{ network: 'n', accessConfigs: [{ natIp: '203.0.113.2' }] }],
    };
    expect(await differ(types.instance, machine, inPlace)).toMatchObject({
      changes: ['metadata', 'networkInterfaces'],
      replaces: [],
    });
    const image = { ...machine, bootDisk: { initializeParams: { image: 'other' } } };
    expect(await differ(types.instance, machine, image)).toMatchObject({
      replaces: ['bootDisk'],
      deleteBeforeReplace: true,
    });
    expect(await differ(types.instance, machine, { ...machine, metadataStartupScript: 'x' })).toMatchObject({
      replaces: ['metadataStartupScript'],
    });
    expect(await differ(types.address, { region: 'a' }, { region: 'b' })).toMatchObject({ replaces: ['region'] });
  });

  it('ignores the order of unordered lists and whether a value is secret', async () => {
    const rule = { sourceServiceAccounts: ['a', 'b'] };
    expect(await differ(types.firewall, rule, { sourceServiceAccounts: ['b', 'a'] })).toMatchObject({ changes: [] });
    expect(await differ(types.firewall, rule, { sourceServiceAccounts: ['b'] })).toMatchObject({
      changes: ['sourceServiceAccounts'],
      replaces: [],
    });
    expect(await differ(types.object, { content: secret('a') }, { content: 'a' })).toMatchObject({ changes: [] });
    expect(await differ(types.object, { content: secret('a') }, { content: secret('b') })).toMatchObject({
      changes: ['content'],
      replaces: [],
    });
  });

  it('treats unknown values as changed', () => {
    expect(changedPaths({ a: 1, b: { c: 'x' } }, { a: 1, b: { c: unknownMarker } }, [])).toEqual(['b.c']);
  });

  it('fails if it would have to stop a machine, unless the program allows that', async () => {
    const { provider } = await open();
    await provider.create(types.network, config, { name: 'n' }, false);
    const { id } = await provider.create(types.instance, config, machine, false);
    const bigger = { ...machine, machineType: 'e2-medium' };
    await expect(provider.update(types.instance, id, stored(machine), bigger, false)).rejects.toThrow(
      'requires stopping',
    );
    const allowed = await provider.update(
      types.instance,
      id,
      stored(machine),
      { ...bigger, allowStoppingForUpdate: true },
      false,
    );
    expect(allowed.outputs.machineType).toBe('e2-medium');
  });
});

// Google's provider 7.33.0 gives these states under OpenTofu, against a stand-in for Cloud Run.
describe.for(['service:Service', 'workerPool:WorkerPool'])('an update of a %s', (name) => {
  const type = `gcp:cloudrunv2/${name}`;
  const withImage = (image: string): Values => ({
    name: 'shop',
    location: 'us-east1',
    template: { containers: [{ image }] },
  });
  const inputs = withImage('two');
  const revision = (serial: number): unknown => expect.stringMatching(new RegExp(`/revisions/shop-0+${serial}$`));
  async function openService(hooks?: ResourceHooks) {
    const { provider, cloud } = await open(hooks);
    const { id, outputs } = await provider.create(type, config, withImage('one'), false);
    const first = { inputs: withImage('one'), outputs };
    const update = (before: Stored, isPreview = false): Promise<Stored> =>
      provider.update(type, id, before, inputs, isPreview).then((state) => ({ inputs, outputs: state.outputs }));
    const fail = (): Promise<Stored> =>
      update(first).then(
        () => expect.unreachable(),
        (error: unknown) => ({ inputs, outputs: (error as PartialFailure).resource!.outputs }),
      );
    return { provider, cloud, first, update, fail };
  }

  it('keeps the computed outputs in a preview', async () => {
    const { first, update } = await openService();
    expect((await update(first, true)).outputs).toMatchObject({ ...inputs, latestReadyRevision: revision(1) });
  });

  it('is stored if its revision fails, and then succeeds without a rollout', async () => {
    const { provider, cloud, update, fail } = await openService();
    cloud.revisionFailure = () => 'no port';
    const failed = await fail();
    const old = { ...inputs, latestReadyRevision: revision(1) };
    expect(failed.outputs).toMatchObject({ ...old, latestCreatedRevision: revision(1) });
    const repeated = await update(failed);
    expect(repeated.outputs).toMatchObject({ ...old, latestCreatedRevision: revision(2) });
    expect(provider.diff(type, repeated, inputs).changes).toEqual([]);
  });

  it('is stored if Google refuses it, and is sent again only by the third attempt', async () => {
    const answers = [new Error('429')];
    const { update, fail } = await openService({
      changed: () => (answers.length > 0 ? Promise.reject(answers.pop()!) : Promise.resolve()),
    });
    const repeated = await update(await fail());
    expect(repeated.outputs).toMatchObject(withImage('one'));
    expect((await update(repeated)).outputs).toMatchObject({ ...inputs, latestReadyRevision: revision(2) });
  });
});

describe('a refresh', () => {
  it('keeps a generated name', async () => {
    const { provider } = await open();
    const check = (before: Values): Values =>
      provider.check(types.bucket, urn(types.bucket), before, { location: 'US' }).inputs;
    const inputs = check({});
    const { id } = await provider.create(types.bucket, config, inputs, false);
    expect(check((await provider.read(types.bucket, id, inputs))!.inputs).name).toBe(id);
  });

  it('notices that somebody has overwritten or deleted an object', async () => {
    const google = await FakeGoogleCloud.start();
    onTestFinished(() => google.stop());
    const { storage } = google;
    const { provider } = await open(mirroredTo(google, () => storage, {}));
    await provider.create(types.bucket, config, { name: 'plans', location: 'US' }, false);
    const attributes = { cacheControl: 'no-store', metadata: { a: 'b' } };
    const inputs = { bucket: 'plans', name: 'plan', content: 'mine', ...attributes };
    const { id } = await provider.create(types.object, config, inputs, false);
    const drift = async (): Promise<object> => {
      const read = (await provider.read(types.object, id, inputs))!;
      return { ...provider.diff(types.object, read, inputs), generation: read.outputs.generation };
    };
    expect(await drift()).toMatchObject({ changes: [] });
    const generation = storage.upload('plans', 'plan', 'theirs', attributes);
    expect(await drift()).toMatchObject({ changes: ['detectMd5hash'], replaces: [], generation });
    storage.upload('plans', 'plan', 'mine');
    expect(await drift()).toMatchObject({ replaces: ['cacheControl', 'metadata'] });
    storage.deleteObject('plans', 'plan');
    expect(await provider.read(types.object, id, inputs)).toBeNull();
  });
});
