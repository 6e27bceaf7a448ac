import { once } from 'node:events';
import { createServer, globalAgent, type RequestListener } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { computeRequests, type ApiOptions } from '../../../../infra/src/google/requests.ts';
import { type Compute, computeOf } from '../../../../infra/src/google/compute.ts';
import { endpointsOf } from '../../../../infra/src/google/endpoints.ts';
import { GoogleFailure } from '../../../../node/src/integrations/google/failure.ts';
import { issueCertificate, makeAuthority } from '../../../../node/src/lib/net/certificates.ts';
import { rateLimited } from '../../../support/cloud/fake-compute.ts';
import { FakeGoogleCloud } from '../../../support/cloud/fake-google-cloud.ts';

let google: FakeGoogleCloud;
let compute: Compute;
const computeAt = (endpoint: URL, options: Partial<ApiOptions> = {}): Compute =>
  computeOf(
    computeRequests({
      endpoint,
      credentials: () => Promise.resolve(new Headers({ authorization: 'Bearer secret' })),
      signal: new AbortController().signal,
      ...options,
    }),
  );
beforeEach(async () => {
  google = await FakeGoogleCloud.start();
  compute = computeAt(endpointsOf(google.environment).compute);
});
afterEach(() => google.stop());
const address = { project: 'p', zone: 'z', instance: 'm' };

describe('Compute Engine', () => {
  const labels = { application: 'tutti', stack: 'dev' };

  it('repeats a request after a 403 for a rate limit, and does not blame a role', { tags: 'long' }, async () => {
    google.failures.push(rateLimited);
    expect(await compute.quotas('p', 'r')).toEqual([]);
    google.failures.push(rateLimited);
    await expect(compute.stop(address)).rejects.toThrow(/\(403\) .*try again in a minute$/);
  });

  it('says by a code that its API is not enabled', async () => {
    const details = [{ '@type': 'type.googleapis.com/google.rpc.ErrorInfo', reason: 'SERVICE_DISABLED' }];
    const errors = [{ reason: 'accessNotConfigured' }];
    google.failures.push({ status: 403, body: { error: { code: 403, message: 'disabled', errors, details } } });
    await expect(compute.machines('p', 'dev')).rejects.toMatchObject({ reason: 'SERVICE_DISABLED' });
  });

  it('lists the machines of a stack in all zones, and none of another stack', async () => {
    google.machines.push(
      { name: 'm2', zone: 'us-east1-b', labels, status: 'RUNNING', lastStartTimestamp: '2026-11-22T00:00:00Z' },
      { name: 'm1', zone: 'europe-west1-b', labels, status: 'TERMINATED' },
      { name: 'm3', zone: 'us-east1-b', labels: { ...labels, stack: 'other' }, status: 'RUNNING' },
    );
    google.disks.push({ name: 'd1', zone: 'us-east1-b', labels });
    const { items, unreachable } = await compute.machines('my-project', 'dev');
    expect(unreachable).toEqual([]);
    expect(items).toEqual([
      {
        name: 'm1',
        id: '11',
        zone: 'europe-west1-b',
        status: 'TERMINATED',
        startedAt: null,
        stoppedAt: null,
        maxRunSecs: 86_400,
        // It lacks the label of a log format.
        isOutdated: true,
      },
      expect.objectContaining({ name: 'm2', zone: 'us-east1-b', startedAt: '2026-11-22T00:00:00Z' }),
    ]);
    expect(
      (await compute.billedResources('my-project', 'dev')).items.map(({ kind, name, place }) => [kind, name, place]),
    ).toEqual([
      ['instance', 'm1', 'europe-west1-b'],
      ['instance', 'm2', 'us-east1-b'],
      ['disk', 'd1', 'us-east1-b'],
    ]);
  });

  it('names unreachable zones, in whatever form Google reports them', async () => {
    google.machines.push({ name: 'm', zone: 'us-east1-b', labels, status: 'RUNNING' });
    google.unreachable = ['us-east1-b'];
    expect(await compute.machines('my-project', 'dev')).toEqual({ items: [], unreachable: ['us-east1-b'] });
    expect(await compute.billedResources('my-project', 'dev')).toEqual({ items: [], unreachable: ['us-east1-b'] });
    const inPlace = { items: { 'zones/us-east1-c': { warning: { code: 'UNREACHABLE' } } } };
    google.failures.push({ status: 200, body: inPlace });
    expect((await compute.machines('my-project', 'dev')).unreachable).toEqual(['us-east1-c']);
    google.failures.push({ status: 200, body: { warning: { code: 'UNREACHABLE', message: 'try later' } } });
    expect((await compute.machines('my-project', 'dev')).unreachable).toEqual(['some zones (try later)']);
    google.failures.push({ status: 200, body: { warning: { code: 'NO_RESULTS_ON_PAGE' } } });
    expect((await compute.machines('my-project', 'dev')).unreachable).toEqual([]);
  });

  it('reads all pages of operations and machines, however many are empty', async () => {
    const empty = Array.from({ length: 12 }, (_, page) => ({ status: 200, body: { nextPageToken: `${page}` } }));
    google.machines.push({ name: 'm', zone: 'z', labels, status: 'RUNNING' });
    google.failures.push(...empty);
    expect((await compute.machines('p', 'dev')).items.map(({ name }) => name)).toEqual(['m']);
    google.failures.push(...empty);
    expect(await compute.lastOperation(address, '10')).toBe('compute.instances.preempted');
  });

  it('stops and starts a machine, and waits for the end of the operation', async () => {
    google.machines.push({ name: 'm', zone: 'z', labels, status: 'RUNNING' });
    await compute.stop(address);
    expect(google.machines[0]!.status).toBe('TERMINATED');
    const wait = 'POST /compute/v1/projects/p/zones/z/operations/operation-1/wait';
    expect(google.asked).toEqual(['POST /compute/v1/projects/p/zones/z/instances/m/stop', wait, wait]);
    const error = { errors: [{ message: 'ZONE_RESOURCE_POOL_EXHAUSTED' }] };
    google.failures.push({ status: 200, body: { name: 'operation-2', status: 'DONE', error } });
    await expect(compute.start(address)).rejects.toThrow('could not start m: ZONE_RESOURCE_POOL_EXHAUSTED');
    expect(await compute.lastOperation(address, '10')).toBe('compute.instances.preempted');
    await expect(compute.serialPort(address)).rejects.toThrow('is not ready');
    await compute.start(address);
    expect(await compute.serialPort(address)).toBe('boot of m\n');
  });

  it('returns the quotas of the project and of a region', async () => {
    const quota = { metric: 'CPUS', limit: 8, usage: 2 };
    google.quotas.set('us-east1', [quota]);
    expect(await compute.quotas('p', 'us-east1')).toEqual([quota]);
    expect(await compute.quotas('p', null)).toEqual([]);
  });
});

describe('a request to Compute Engine', () => {
  const failed = (asked: Promise<unknown>): Promise<Error> =>
    asked.then(
      () => expect.fail('it succeeded'),
      (thrown: unknown) => thrown as Error,
    );
  /** Starts a server on loopback and returns the endpoint of its Compute Engine. */
  const serve = async (
    listener: RequestListener,
    tls?: { readonly key: string; readonly cert: string },
  ): Promise<URL> => {
    const server = tls === undefined ? createServer(listener) : createTlsServer(tls, listener);
    onTestFinished(() => {
      server.closeAllConnections();
      server.close();
    });
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    return new URL(
      `${tls === undefined ? 'http' : 'https'}://127.0.0.1:${(server.address() as AddressInfo).port}/compute/v1/`,
    );
  };

  it('is repeated after a temporary error, unless it changes something', async () => {
    google.failures.push({ status: 503, body: 'later' }, { status: 429, body: {} });
    expect(await compute.quotas('p', 'r')).toEqual([]);
    expect(google.asked).toHaveLength(3);
    google.failures.push({ status: 503, body: 'later' });
    expect(String(await failed(compute.stop(address)))).toMatch(/Google responded with 503 .*later/);
    expect(google.asked).toHaveLength(4);
  });

  it.each([
    [401, /^Compute Engine: Google refused the credentials \(401\) \(not today\.\); .*application-default login$/],
    [403, /^Compute Engine: access denied \(403\) \(not today\.\); to see what is missing: tutti cloud doctor$/],
    [404, /^Compute Engine: not found \(404\) \(not today\.\)$/],
  ])('reports the answer %i with the message and the reason of Google, and the remedy', async (status, text) => {
    const details = [
      { '@type': 'type.googleapis.com/google.rpc.Help', links: [{ url: 'https://example.com' }] },
      { '@type': 'type.googleapis.com/google.rpc.ErrorInfo', reason: 'SERVICE_DISABLED', domain: 'googleapis.com' },
    ];
    google.failures.push({ status, body: { error: { code: status, message: 'not today.', details } } });
    const failure = await failed(compute.machines('p', 'dev'));
    expect(failure).toBeInstanceOf(GoogleFailure);
    expect(failure).toMatchObject({ status, reason: 'SERVICE_DISABLED' });
    expect(failure.message).toMatch(text);
    expect(google.asked).toHaveLength(1);
  });

  it.each([
    ['half an answer', '{"name": "o', 100],
    ['something other than JSON', '<html>Log in to this network</html>', 35],
    ['JSON of another kind', '{"name": {"no": "text"}}', 24],
    ['an empty object', '{}', 2],
  ])('fails after %s', async (_, text, length) => {
    const endpoint = await serve((_request, response) => {
      response.writeHead(200, { 'content-length': length }).write(text, () => response.destroy());
    });
    const failure = await failed(computeAt(endpoint).stop(address));
    expect(failure).toBeInstanceOf(GoogleFailure);
    expect(failure.message).toMatch(`Compute Engine at ${endpoint.host}: `);
  });

  it('ends after its time limit if the answer never comes', async () => {
    const endpoint = await serve(() => undefined);
    const failure = await failed(computeAt(endpoint, { timeoutMs: 20 }).stop(address));
    expect(failure.message).toMatch(`Compute Engine at ${endpoint.host}: `);
    expect(failure.message).toMatch(/(within 0\.02 s|within (1?\d|20) milliseconds\.?); check the network connection/);
  });

  it('is cancelled when the user interrupts', async () => {
    const interrupted = new AbortController();
    const endpoint = await serve((_, response) => {
      interrupted.abort(new Error('interrupted'));
      response.end('{"contents":"too late"}');
    });
    const failure = await failed(computeAt(endpoint, { signal: interrupted.signal }).serialPort(address));
    expect(failure.message).toBe('interrupted');
  });

  it('follows no redirect', async () => {
    const paths: unknown[] = [];
    const endpoint = await serve(({ url }, response) => {
      response.writeHead(paths.push(url) === 1 ? 302 : 200, { location: '/elsewhere' }).end('{"contents":"boot"}');
    });
    expect((await failed(computeAt(endpoint).stop(address))).message).toContain('redirect');
    expect(paths).toHaveLength(1);
  });

  it('does not read an answer without end', { tags: 'long' }, async () => {
    const endpoint = await serve((_, response) => {
      const chunk = Buffer.alloc(1024 * 1024, ' ');
      const more = (): void => {
        if (!response.destroyed) response.write(chunk, more);
      };
      more();
    });
    expect((await failed(computeAt(endpoint, { timeoutMs: 30_000 }).stop(address))).message).toContain('over limit');
  });

  it('uses the path of a private endpoint, and carries no token over an unencrypted connection', async () => {
    const seen: unknown[] = [];
    const endpoint = await serve(({ url, headers }, response) => {
      seen.push(url, headers.authorization);
      response.end('{"contents":"boot"}');
    });
    expect(await computeAt(new URL('/behind/compute/beta/', endpoint)).serialPort(address)).toBe('boot');
    expect(seen).toEqual(['/behind/compute/beta/projects/p/zones/z/instances/m/serialPort?port=1', undefined]);
  });

  it('uses the agent of Node.js, which knows the proxy of the environment', async () => {
    await compute.quotas('p', 'r');
    const { host } = endpointsOf(google.environment).compute;
    await vi.waitFor(() => expect(Object.keys(globalAgent.freeSockets).join(' ')).toContain(host));
  });

  it('carries the token of the user over an encrypted connection', async () => {
    const authority = makeAuthority('test ca', 2);
    const { key, certificate: cert } = issueCertificate(authority, ['IP:127.0.0.1'], 2);
    const trusted = getCACertificates();
    setDefaultCACertificates([authority.certificate]);
    onTestFinished(() => setDefaultCACertificates(trusted));
    let sent: string | undefined;
    const endpoint = await serve(
      (request, response) => {
        sent = request.headers.authorization;
        response.end('{}');
      },
      { key, cert },
    );
    expect(await computeAt(endpoint).quotas('p', null)).toEqual([]);
    expect(sent).toBe('Bearer secret');
  });
});
