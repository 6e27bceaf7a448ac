import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { FakeGcsServer } from '../../support/gcs/server.ts';
import { PulumiSandbox } from '../engine/sandbox.ts';
import type { PulumiPrograms } from '../../support/pulumi/find.ts';
import type { ResourceHooks, Resource } from '../provider/fake-project.ts';
import { textOf } from '../provider/values.ts';
import { BucketStore } from './google/bucket-store.ts';
import { makeCertificates } from './google/certificates.ts';
import { GoogleApis, permissionsOf, type SecretVersion, servedNames } from './google/google-apis.ts';
import { compileOnce, knownImages } from './images.ts';
import { Machines } from './machines.ts';
import { MetadataServer } from './google/metadata-server.ts';
import { googleApis, metadataAddress, targetAddress, Vpc } from './network/vpc.ts';

export const project = 'rehearsal';
export const targetUrl = `http://${targetAddress}:8080`;
const checkout = join(import.meta.dirname, '../../..');

export interface Programs {
  readonly pulumi: PulumiPrograms;
  readonly fakeGcs: string;
}

/** Simulates the parts of Google Cloud that a stack needs, and the internet. Use it only in new namespaces. */
export class SimulatedCloud {
  readonly sandbox: PulumiSandbox;
  readonly machines: Machines;
  readonly store: BucketStore;
  readonly #closing: readonly (() => Promise<void>)[];

  private constructor(
    sandbox: PulumiSandbox,
    machines: Machines,
    store: BucketStore,
    closing: readonly (() => Promise<void>)[],
  ) {
    this.sandbox = sandbox;
    this.machines = machines;
    this.store = store;
    this.#closing = closing;
  }

  static async open({ pulumi, fakeGcs }: Programs): Promise<SimulatedCloud> {
    await compileOnce(checkout);
    const internet = await startTarget();
    const vpc = await Vpc.open({ pid: internet.pid! });
    const storage = await FakeGcsServer.start(fakeGcs);
    const store = new BucketStore(storage.endpoint);
    // The machines need the directory of the sandbox, which in turn needs these hooks.
    let machines: Machines | null = null;
    const later: ResourceHooks = {
      made: (resource) => machines!.made(resource),
      changed: (before, after) => machines!.changed(before, after),
      deleted: (resource) => machines!.deleted(resource),
    };
    const sandbox = await PulumiSandbox.open(pulumi, later);
    await makeCertificates(sandbox.directory);
    const authority = readFileSync(join(sandbox.directory, 'ca.pem'), 'utf8');
    const metadata = new MetadataServer((address) => machines!.identityOf(project, address));
    const apis = new GoogleApis({
      certificates: sandbox.directory,
      storagePort: Number(new URL(storage.endpoint).port),
      emailOf: (token) => metadata.emailOf(token),
      may: (email, permission, resource) => mayUse(sandbox.project.resources, email, permission, resource),
      newestVersion: (secret) => newestVersion(sandbox.project.resources, secret),
    });
    const served = servedNames.map((name) => [name, googleApis]);
    const hosts = {
      'metadata.google.internal': metadataAddress,
      ...(Object.fromEntries(served) as Record<string, string>),
    };
    machines = new Machines({
      directory: sandbox.directory,
      checkout,
      node: process.execPath,
      vpc,
      store,
      hosts,
      authority,
      images: knownImages(join(checkout, 'Dockerfile')),
      attributesChanged: () => metadata.changed(),
    });
    await metadata.listen(metadataAddress);
    await apis.listen(googleApis);
    const made = machines;
    return new SimulatedCloud(sandbox, made, store, [
      () => made.powerOffAll(),
      () => apis.close(),
      () => metadata.close(),
      () => storage.stop(),
      () => endTarget(internet),
      () => Promise.resolve(sandbox.close()),
    ]);
  }

  /** Returns the number of requests that the target has received from each address. */
  async seenByTarget(): Promise<Readonly<Record<string, number>>> {
    return (await (await fetch(`${targetUrl}/seen`)).json()) as Record<string, number>;
  }

  async close(): Promise<void> {
    for (const close of this.#closing) await close();
  }
}

/** Whether a role that the stack has granted contains this permission. */
function mayUse(resources: readonly Resource[], email: string, permission: string, resource: string): boolean {
  const at: Readonly<Record<string, string>> = {
    'gcp:storage/bucketIAMMember:BucketIAMMember': 'bucket',
    'gcp:secretmanager/secretIamMember:SecretIamMember': 'secretId',
  };
  return resources.some(
    ({ type, inputs }) =>
      at[type] !== undefined &&
      textOf(inputs, at[type]) === resource &&
      textOf(inputs, 'member') === `serviceAccount:${email}` &&
      permissionsOf[textOf(inputs, 'role')]?.includes(permission) === true,
  );
}

function newestVersion(resources: readonly Resource[], secret: string): SecretVersion | null {
  const newest = resources.findLast(
    ({ type, inputs }) => type === 'gcp:secretmanager/secretVersion:SecretVersion' && inputs.secret === secret,
  );
  return newest === undefined ? null : { name: newest.id, text: textOf(newest.inputs, 'secretData') };
}

async function startTarget(): Promise<ChildProcess> {
  const child = spawn('unshare', ['--net', '--', process.execPath, join(import.meta.dirname, 'network/target.ts')], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  await once(child.stdout, 'data');
  return child;
}

async function endTarget(child: ChildProcess): Promise<void> {
  const exited = once(child, 'exit');
  child.stdin!.end();
  await exited;
}
