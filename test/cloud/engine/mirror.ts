import type { FakeGoogleCloud } from '../../support/cloud/fake-google-cloud.ts';
import type { Resource, ResourceHooks } from '../provider/fake-project.ts';
import { textOf } from '../provider/values.ts';

/** Adds to these hooks, so that the fake of Google's APIs lists the provider's machines and objects. */
export function mirroredTo({ machines, objects }: FakeGoogleCloud, hooks: ResourceHooks): ResourceHooks {
  const keyOf = ({ inputs }: Resource): string => `${textOf(inputs, 'bucket')}/${textOf(inputs, 'name')}`;
  return {
    ...hooks,
    async made(resource) {
      const { type, inputs, outputs } = resource;
      if (type.endsWith(':BucketObject'))
        objects.set(keyOf(resource), { text: '', type: 'text/plain', generation: Number(outputs.generation) });
      if (type.endsWith(':Instance')) {
        const labels = inputs.labels as Record<string, string>;
        machines.push({ name: textOf(inputs, 'name'), zone: textOf(inputs, 'zone'), labels, status: 'RUNNING' });
      }
      await hooks.made?.(resource);
    },
    async deleted(resource) {
      await hooks.deleted?.(resource);
      if (resource.type.endsWith(':BucketObject')) objects.delete(keyOf(resource));
      if (resource.type.endsWith(':Instance'))
        machines.splice(0, Infinity, ...machines.filter(({ name }) => name !== resource.inputs.name));
    },
  };
}
