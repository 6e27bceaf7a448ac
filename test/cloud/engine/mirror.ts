import type { FakeGoogleCloud, FakeMachine } from '../../support/cloud/fake-google-cloud.ts';
import type { ObjectAttributes, ObjectVersion } from '../../support/cloud/fake-objects.ts';
import type { Resource, ResourceHooks } from '../provider/fake-project.ts';
import { attributesOf, contentOf, refreshedObject } from '../provider/gcp-storage.ts';
import { textOf, textsAt, type Values, valuesAt } from '../provider/values.ts';

/** Returns an instance as Compute Engine lists it while it runs. */
export function machineOf({ inputs }: Resource): FakeMachine {
  const [networkIP, subnetwork] = ['networkIp', 'subnetwork'].flatMap((key) =>
    textsAt(inputs, `networkInterfaces.${key}`),
  );
  return {
    name: textOf(inputs, 'name'),
    zone: textOf(inputs, 'zone'),
    labels: inputs.labels as Record<string, string>,
    status: 'RUNNING',
    machineType: `zones/${textOf(inputs, 'zone')}/machineTypes/${textOf(inputs, 'machineType')}`,
    networkInterfaces: [{ networkIP: networkIP!, subnetwork: subnetwork! }],
  };
}

/** Returns a worker pool as Cloud Run lists it. */
export function poolOf({ id, inputs, outputs }: Resource): FakeGoogleCloud['pools'][number] {
  const { labels, scaling } = inputs as { labels: object; scaling: object };
  const { latestCreatedRevision, latestReadyRevision } = outputs;
  const [terminalCondition] = valuesAt(outputs, 'terminalConditions') as [Values];
  const template = { containers: [{ env: valuesAt(inputs, 'template.containers.envs') }] };
  const rollout = { template, latestCreatedRevision, latestReadyRevision, terminalCondition };
  return { name: id, labels, scaling, ...rollout };
}

const diskOf = ({ inputs }: Resource): FakeGoogleCloud['disks'][number] => ({
  name: textOf(inputs, 'name'),
  zone: textOf(inputs, 'zone'),
  labels: inputs.labels as Record<string, string>,
  type: `zones/${textOf(inputs, 'zone')}/diskTypes/${textOf(inputs, 'type')}`,
});

/** Where the provider keeps its objects. */
export interface ObjectStore {
  /** Returns the new generation. */
  upload(bucket: string, name: string, content: Buffer, attributes: ObjectAttributes): Promise<number> | number;
  describe(bucket: string, name: string): Promise<ObjectVersion | null> | ObjectVersion | null;
  deleteObject(bucket: string, name: string): Promise<void> | void;
}

const isObject = ({ type }: Resource): boolean => type.endsWith(':BucketObject');
const isPool = ({ type }: Resource): boolean => type.endsWith(':WorkerPool');
const placeOf = ({ inputs }: Resource): [string, string] => [textOf(inputs, 'bucket'), textOf(inputs, 'name')];

/** Adds to these hooks, so that the fake of Google's APIs lists the machines and disks, and the store has its objects. */
export function mirroredTo(google: FakeGoogleCloud, store: () => ObjectStore, hooks: ResourceHooks): ResourceHooks {
  const { disks, machines, storage } = google;
  const otherPools = ({ id }: Resource): typeof google.pools => google.pools.filter(({ name }) => name !== id);
  // The provider sends the whole pool with every change, and so its number of instances too.
  const sendPool = (pool: Resource): void => void (google.pools = [...otherPools(pool), poolOf(pool)]);
  const upload = async (resource: Resource): Promise<void> => {
    const { inputs, outputs } = resource;
    // The program must get the generation that the nodes see.
    Object.assign(outputs, {
      generation: await store().upload(...placeOf(resource), contentOf(inputs), attributesOf(inputs)),
    });
  };
  return {
    async made(resource) {
      if (isObject(resource)) await upload(resource);
      if (resource.type.endsWith(':Instance')) machines.push(machineOf(resource));
      if (resource.type.endsWith(':Disk')) disks.push(diskOf(resource));
      if (isPool(resource)) sendPool(resource);
      await hooks.made?.(resource);
    },
    async changed(before, after) {
      if (isObject(after)) await upload(after);
      const machine = after.type.endsWith(':Instance') && machines.find(({ name }) => name === after.inputs.name);
      if (machine) Object.assign(machine, { labels: after.inputs.labels });
      if (machine && before.inputs.machineType !== after.inputs.machineType)
        machine.machineType = machineOf(after).machineType!;
      await hooks.changed?.(before, after);
      if (isPool(after)) sendPool(after);
    },
    async read(resource) {
      const scaling = google.pools.find(({ name }) => name === resource.id)?.scaling as Values | undefined;
      if (scaling !== undefined)
        return { ...resource, inputs: { ...resource.inputs, scaling }, outputs: { ...resource.outputs, scaling } };
      if (!isObject(resource)) return resource;
      const live = await store().describe(...placeOf(resource));
      return live && refreshedObject(resource, live);
    },
    async deleted(resource) {
      await hooks.deleted?.(resource);
      if (isPool(resource)) google.pools = otherPools(resource);
      // Deletes the current object, even if a user has replaced it.
      if (isObject(resource)) await store().deleteObject(...placeOf(resource));
      if (resource.type.endsWith(':Bucket')) storage.empty(resource.id);
      if (resource.type.endsWith(':Disk'))
        disks.splice(0, Infinity, ...disks.filter(({ name }) => name !== resource.inputs.name));
      if (resource.type.endsWith(':Instance'))
        machines.splice(0, Infinity, ...machines.filter(({ name }) => name !== resource.inputs.name));
    },
  };
}
