import type { google } from '@google-cloud/compute/build/protos/protos.js';
import { deployedTypeLabel, formatLabel } from '../plan/machines.ts';
import { CloudFailure } from '../failure.ts';
import { type ComputeRequests, isDenied } from './requests.ts';
import { type Inventory, itemsOfStack, lastPart } from './inventory.ts';
import { baseFormat } from '../../../node/src/for-infra/nodes.ts';
import { allPages } from '../../../node/src/for-infra/google.ts';

/** The project, zone and name of a machine. */
export interface MachineLocation {
  readonly project: string;
  readonly zone: string;
  readonly instance: string;
}

export interface Machine {
  readonly name: string;
  /** The numeric id that Cloud Logging uses. */
  readonly id: string;
  readonly zone: string;
  /**
   * PROVISIONING, STAGING, RUNNING, STOPPING, TERMINATED, ...
   * (cloud.google.com/compute/docs/instances/instance-lifecycle)
   */
  readonly status: string;
  /** RFC 3339; null if unknown or if it never started. */
  readonly startedAt: string | null;
  readonly stoppedAt: string | null;
  /** `maxRunDuration`; null without a limit. */
  readonly maxRunSecs: number | null;
  /** The link of a machine's subnet. */
  readonly subnet?: string;
  /** The address of a machine's service account. */
  readonly account?: string | undefined;
  /** Such as e2-standard-2. */
  readonly type?: string;
  /** The type that Pulumi last gave it. Releases up to 0.6.0 did not record that. */
  readonly deployedType?: string | undefined;
  /** Present if the release that has last deployed it cannot work with this one. */
  readonly isOutdated?: true;
  /** Why a worker pool has the status FAILED. */
  readonly failure?: string;
}

export interface Quota {
  readonly metric: string;
  readonly limit: number;
  readonly usage: number;
}

/** A resource that costs money as long as it exists. */
export interface BilledResource {
  readonly kind: 'instance' | 'disk' | 'address' | 'worker pool';
  readonly name: string;
  readonly place: string;
}

/** The parts of Compute Engine that tutti cloud uses. */
export interface Compute {
  /** Lists the machines that carry the labels of a stack, sorted by name. */
  machines(project: string, stack: string): Promise<Inventory<Machine>>;
  /** Lists the types, such as pd-balanced, of the disks that carry the labels of a stack, by the name of the disk. */
  diskTypes(project: string, stack: string): Promise<ReadonlyMap<string, string>>;
  /**
   * Lists the machines, disks and addresses that carry the labels of a stack. With `areDisksOptional`, it leaves out the
   * disks if the user may not list them.
   */
  billedResources(
    project: string,
    stack: string,
    options?: { readonly areDisksOptional: boolean },
  ): Promise<Inventory<BilledResource>>;
  /**
   * Returns the type of the last operation on a machine, such as "compute.instances.preempted" or "stop"; null if none
   * is known.
   */
  lastOperation(address: MachineLocation, id: string): Promise<string | null>;
  /** Shuts the machine down as its power button would. Resolves once it has stopped. */
  stop(address: MachineLocation): Promise<void>;
  /** Resolves once the machine has started. */
  start(address: MachineLocation): Promise<void>;
  /** Resolves once a suspended machine runs again. */
  resume(address: MachineLocation): Promise<void>;
  /** Returns what the machine has written to its first serial port since it started. The machine must be running. */
  serialPort(address: MachineLocation): Promise<string>;
  quotas(project: string, region: string | null): Promise<readonly Quota[]>;
}

type Operation = google.cloud.compute.v1.IOperation;
interface Placed {
  readonly name?: string | null;
  readonly zone?: string | null;
  readonly region?: string | null;
}

/** Whether a machine has stopped or is about to. */
export const isStopped = ({ status }: Pick<Machine, 'status'>): boolean =>
  ['STOPPING', 'STOPPED', 'TERMINATED', 'SUSPENDING', 'SUSPENDED'].includes(status);

/** Whether a machine has a node in its memory. A suspended machine goes on with that node when it resumes. */
export const holdsNode = (machine: Pick<Machine, 'status'>): boolean =>
  !isStopped(machine) || wakeVerbOf(machine) === 'resume';

/** Returns what the labels of a machine or a pool say about the release that has deployed it. */
export const releaseIn = (labels?: Readonly<Record<string, string>> | null): Pick<Machine, 'isOutdated'> =>
  Number(labels?.[formatLabel] ?? 0) < baseFormat ? { isOutdated: true } : {};

/** Returns the command that makes a stopped machine run. Google refuses to start a suspended one. */
export const wakeVerbOf = ({ status }: Pick<Machine, 'status'>): 'start' | 'resume' =>
  status.startsWith('SUSPEND') ? 'resume' : 'start';

/** Whether a machine is running, or may be because Compute Engine could not reach its zone. */
export function mayBeRunning({ items, unreachable }: Inventory<Machine>, name: string): boolean {
  const machine = items.find((one) => one.name === name);
  return machine === undefined ? unreachable.length > 0 : machine.status === 'RUNNING';
}

export function computeOf(send: ComputeRequests): Compute {
  return {
    async machines(project, stack) {
      const { items, unreachable } = await itemsOfStack(send, project, 'instances', stack);
      return { items: items.map(machineOf), unreachable };
    },
    async diskTypes(project, stack) {
      const { items } = await itemsOfStack(send, project, 'disks', stack);
      return new Map(items.flatMap(({ name, type }) => (name && type ? [[name, lastPart(type)]] : [])));
    },
    async billedResources(project, stack, options) {
      const kinds = { instance: 'instances', disk: 'disks', address: 'addresses' } as const;
      const found = await Promise.all(
        Object.entries(kinds).map(async ([kind, list]): Promise<Inventory<BilledResource>> => {
          const { items, unreachable } = await itemsOfStack(send, project, list, stack).catch((thrown: unknown) => {
            if (kind === 'disk' && options?.areDisksOptional === true && isDenied(thrown))
              return { items: [], unreachable: [] };
            throw thrown;
          });
          const resources = items.map(({ name, zone, region }: Placed) => ({
            kind: kind as BilledResource['kind'],
            name: name ?? '',
            place: lastPart(zone ?? region ?? 'global'),
          }));
          return { items: resources, unreachable };
        }),
      );
      const unreachable = new Set(found.flatMap((one) => one.unreachable));
      return { items: found.flatMap(({ items }) => items), unreachable: [...unreachable].sort() };
    },
    async lastOperation({ project, zone }, id) {
      const request = { project, zone, filter: `targetId = "${id}"`, maxResults: 100 };
      const pages = allPages(async (next) => {
        const response = await send('zoneOperations', 'retry', (client, options) =>
          client.list({ ...request, ...next }, options),
        );
        return response[2];
      });
      const own: Operation[] = [];
      for await (const { items } of pages) own.push(...(items ?? []).filter(({ targetId }) => targetId === id));
      own.sort((a, b) => ((a.insertTime ?? '') < (b.insertTime ?? '') ? 1 : -1));
      return own[0]?.operationType ?? null;
    },
    stop: (address) => change(send, address, 'stop'),
    start: (address) => change(send, address, 'start'),
    resume: (address) => change(send, address, 'resume'),
    async serialPort({ project, zone, instance }) {
      const request = { project, zone, instance, port: 1 };
      const [{ contents }] = await send('instances', 'retry', (client, options) =>
        client.getSerialPortOutput(request, options),
      );
      return contents ?? '';
    },
    async quotas(project, region) {
      const [{ quotas }] =
        region === null
          ? await send('projects', 'retry', (client, options) => client.get({ project }, options))
          : await send('regions', 'retry', (client, options) => client.get({ project, region }, options));
      return (quotas ?? []).map(({ metric, limit, usage }) => ({
        metric: metric ?? '',
        limit: limit ?? 0,
        usage: usage ?? 0,
      }));
    },
  };
}

/** Resolves once the operation is done. Rejects with a CloudFailure if it fails. */
async function change(
  send: ComputeRequests,
  { project, zone, instance }: MachineLocation,
  verb: 'stop' | 'start' | 'resume',
): Promise<void> {
  let operation = await send('instances', 'once', async (client, options) => {
    const [{ latestResponse }] = await client[verb]({ project, zone, instance }, options);
    // The library declares it as an operation of another API.
    return named(latestResponse as Operation);
  });
  // Google responds to each wait within two minutes, even if the operation is not done.
  while (operation.status !== 'DONE') {
    const request = { project, zone, operation: operation.name };
    operation = await send('zoneOperations', 'once', async (client, options) => {
      const [response] = await client.wait(request, options);
      return named(response);
    });
  }
  const errors = operation.error?.errors?.map(({ message }) => message ?? 'unknown reason') ?? [];
  if (errors.length > 0) throw new CloudFailure(`could not ${verb} ${instance}: ${errors.join('; ')}`);
}

/** Throws if the operation has no name, which is needed to wait for it. Every field of a response is optional. */
function named(operation: Operation): Operation & { readonly name: string } {
  const { name } = operation;
  if (typeof name !== 'string') throw new Error('the response names no operation');
  return { ...operation, name };
}

function machineOf(instance: google.cloud.compute.v1.IInstance): Machine {
  const seconds = instance.scheduling?.maxRunDuration?.seconds ?? null;
  const subnet = instance.networkInterfaces?.[0]?.subnetwork ?? null;
  return {
    name: instance.name ?? '',
    id: String(instance.id ?? ''),
    zone: lastPart(instance.zone ?? ''),
    status: instance.status ?? 'UNKNOWN',
    startedAt: instance.lastStartTimestamp ?? null,
    stoppedAt: instance.lastStopTimestamp ?? null,
    maxRunSecs: seconds === null ? null : Number(seconds),
    ...(subnet !== null && { subnet }),
    ...(instance.machineType && { type: lastPart(instance.machineType) }),
    deployedType: instance.labels?.[deployedTypeLabel],
    ...releaseIn(instance.labels),
    account: instance.serviceAccounts?.[0]?.email ?? undefined,
  };
}
