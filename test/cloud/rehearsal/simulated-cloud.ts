import { readFileSync } from 'node:fs';
import type { RequestListener } from 'node:http';
import { join } from 'node:path';
import type { Principal } from '../../support/cloud/iam/principal.ts';
import { FakeGcsServer } from '../../support/gcs/server.ts';
import { PulumiSandbox } from '../engine/sandbox.ts';
import type { PulumiPrograms } from '../../support/pulumi/find.ts';
import type { ResourceHooks, Resource } from '../provider/fake-project.ts';
import { textOf } from '../provider/values.ts';
import { CloudRun } from './cloud-run.ts';
import { accountOf } from './google/accounts.ts';
import { BucketStore } from './google/bucket-store.ts';
import { makeCertificates } from './google/certificates.ts';
import { serveCompute } from './google/compute.ts';
import { GoogleApis, refuse, registryHost, type SecretVersion, servedNames } from './google/google-apis.ts';
import { Machines } from './machines.ts';
import { MetadataServer } from './google/metadata-server.ts';
import { googleApis, metadataAddress, targetAddress, Vpc } from './network/vpc.ts';
import { dockerHub, writeNodeImage } from '../machine/node-image.ts';
import { PrivateServices } from './google/private-services.ts';
import { serveImage } from './google/registry.ts';
import { startTarget } from './network/start-target.ts';

/** The project that the README names. */
export const project = 'my-project';
export const targetUrl = `http://${targetAddress}:8080`;
/** The nodes trust its certificate; the authority is ca.pem in the directory of the sandbox. */
export const secureTargetUrl = `https://${targetAddress}:8443`;

export interface Setup {
  /** The user of Pulumi and `tutti cloud`. */
  readonly user: Principal;
  readonly pulumi: PulumiPrograms;
  readonly fakeGcs: string;
  readonly wan: string;
  /** The root directory of the machines. */
  readonly debian: string;
  /** The command of the real gcloud. Empty for scenarios that do not need it. */
  readonly gcloud: readonly string[];
}

/** Simulates the parts of Google Cloud that a stack needs, and the internet. Use it only in new namespaces. */
export class SimulatedCloud {
  readonly sandbox: PulumiSandbox;
  readonly machines: Machines;
  readonly cloudRun: CloudRun;
  readonly store: BucketStore;
  readonly vpc: Vpc;
  readonly services: PrivateServices;
  /** Whether Google ignores this grant of the stack, as under a deny policy. */
  revoked: (grant: Resource) => boolean = () => false;
  /** A scenario that needs Cloud Monitoring puts its stand-in here. */
  monitoring: RequestListener = (_request, response) => refuse(response, 404, 'this scenario has no Cloud Monitoring');
  /** Returns the account of an access token, or null. */
  readonly emailOf: (token: string) => string | null;
  readonly #closing: readonly (() => Promise<void>)[];

  private constructor(
    {
      sandbox,
      machines,
      cloudRun,
      store,
      vpc,
      services,
      emailOf,
    }: Pick<SimulatedCloud, 'sandbox' | 'machines' | 'cloudRun' | 'store' | 'vpc' | 'services' | 'emailOf'>,
    closing: readonly (() => Promise<void>)[],
  ) {
    this.services = services;
    this.emailOf = emailOf;
    this.sandbox = sandbox;
    this.machines = machines;
    this.cloudRun = cloudRun;
    this.store = store;
    this.vpc = vpc;
    this.#closing = closing;
  }

  static async open({ pulumi, fakeGcs, wan, debian, user }: Setup): Promise<SimulatedCloud> {
    // The machines need the directory of the sandbox, which in turn needs these hooks.
    const hooks: ResourceHooks[] = [];
    const each = async (call: (one: ResourceHooks) => Promise<void> | undefined): Promise<void> => {
      for (const one of hooks) await call(one);
    };
    const sandbox = await PulumiSandbox.open(pulumi, {
      made: (resource) => each((one) => one.made?.(resource)),
      changed: (before, after) => each((one) => one.changed?.(before, after)),
      deleted: (resource) => each((one) => one.deleted?.(resource)),
    });
    sandbox.project.user = user;
    await makeCertificates(sandbox.directory);
    const internet = await startTarget(sandbox.directory);
    const vpc = await Vpc.open(internet, wan);
    const storage = await FakeGcsServer.start(fakeGcs);
    const store = new BucketStore(storage.endpoint);
    sandbox.store = store;
    const [authority, image] = [join(sandbox.directory, 'ca.pem'), join(sandbox.directory, 'image')];
    const metadata: MetadataServer = new MetadataServer(
      (address) => machines.identityOf(project, address) ?? cloudRun.identityOf(project, address),
    );
    const services = new PrivateServices(sandbox.project, (name) => void (hosts[name] = googleApis));
    const emailOf = (token: string): string | null => metadata.emailOf(token);
    const apis = new GoogleApis({
      certificates: sandbox.directory,
      storagePort: Number(new URL(storage.endpoint).port),
      emailOf,
      monitoring: (request, response) => cloud.monitoring(request, response),
      otherHosts: (request, response) =>
        request.headers.host === registryHost
          ? serveImage(image, sandbox.project.resources, metadata, request, response)
          : services.answer(request, response),
      compute: (request, response): void => void serveCompute(machines, request, response),
      accountOf: (email) =>
        accountOf(
          sandbox.project.resources.filter((resource) => !cloud.revoked(resource)),
          email,
        ),
      newestVersion: (secret) => newestVersion(sandbox.project.resources, secret),
    });
    const served = servedNames.map((name) => [name, googleApis]);
    const hosts: Record<string, string> = {
      [dockerHub]: targetAddress,
      'metadata.google.internal': metadataAddress,
      ...(Object.fromEntries(served) as Record<string, string>),
    };
    const common = { directory: sandbox.directory, vpc, hosts, authority };
    const imageDigest = writeNodeImage(image, authority);
    const machines = new Machines({
      ...common,
      debian,
      imageDigest,
      store,
      attributesChanged: () => metadata.changed(),
    });
    const cloudRun = new CloudRun({ ...common, resources: () => sandbox.project.resources });
    hooks.push(machines, cloudRun, services);
    await metadata.listen(metadataAddress);
    await apis.listen(googleApis);
    const cloud: SimulatedCloud = new SimulatedCloud({ sandbox, machines, cloudRun, store, vpc, services, emailOf }, [
      () => machines.powerOffAll(),
      () => cloudRun.powerOffAll(),
      () => apis.close(),
      () => metadata.close(),
      () => storage.stop(),
      () => vpc.close(),
      () => internet.end(),
      () => Promise.resolve(sandbox.close()),
    ]);
    return cloud;
  }

  /** The token of the stack's nodes, or null if they have none. */
  get apiToken(): string | null {
    const version = this.sandbox.project.resources.findLast(
      ({ type, inputs }) => type.endsWith(':SecretVersion') && textOf(inputs, 'secret').endsWith('-api-token'),
    );
    return version === undefined ? null : textOf(version.inputs, 'secretData');
  }

  /** Returns the number of requests that the target has received from each address. */
  async seenByTarget(): Promise<Readonly<Record<string, number>>> {
    return (await (await fetch(`${targetUrl}/seen`)).json()) as Record<string, number>;
  }

  /** Returns the number of requests that the target has received for each path. */
  async seenByPath(): Promise<Readonly<Record<string, number>>> {
    return (await (await fetch(`${targetUrl}/seen-paths`)).json()) as Record<string, number>;
  }

  /** Makes the target answer this much later from now on. */
  async slowTarget(delayMs: number): Promise<void> {
    await (await fetch(`${targetUrl}/slow-by/${delayMs}`)).text();
  }

  /** Makes Docker Hub refuse this address from now on, and no other. */
  async limitPulls(address: string): Promise<void> {
    await (await fetch(`${targetUrl}/limit-pulls/${address}`)).text();
  }

  /** The number of requests for the image's manifest so far. */
  get pulls(): number {
    return readFileSync(join(this.sandbox.directory, 'image/pulls'), 'utf8').trim().split('\n').length;
  }

  /** Lists the X-Key headers with which metrics were pushed to the target. */
  async keysOfPushes(): Promise<readonly string[]> {
    return Object.keys((await (await fetch(`${targetUrl}/seen-keys`)).json()) as object);
  }

  /** Where this namespace reaches the relay of a stack on Cloud Run. It changes with each revision. */
  get relayUrl(): string {
    return this.cloudRun.serviceUrl;
  }

  async close(): Promise<void> {
    for (const close of this.#closing) await close();
  }
}

function newestVersion(resources: readonly Resource[], secret: string): SecretVersion | null {
  const newest = resources.findLast(
    ({ type, inputs }) => type === 'gcp:secretmanager/secretVersion:SecretVersion' && inputs.secret === secret,
  );
  return newest === undefined ? null : { name: newest.id, text: textOf(newest.inputs, 'secretData') };
}
