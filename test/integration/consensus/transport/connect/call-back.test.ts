import { afterAll, expect, it, onTestFinished, vi } from 'vitest';
import { issueCertificate, makeAuthority } from '../../../../../node/src/lib/net/certificates.ts';
import { LoopbackCluster, networkTransports } from '../support/loopback.ts';
import { Recorder } from '../support/recorder.ts';

const staleName = 'moved.test';
// Test files share their modules, so those that use node:dns are loaded again for this file and after it.
vi.hoisted(() => vi.resetModules());
afterAll(() => void vi.resetModules());
vi.mock('node:dns', () => ({
  lookup: (_host: string, _options: unknown, answer: (error: null, found: object[]) => void) =>
    setImmediate(answer, null, [{ address: '::1', family: 6 }]),
}));

it.each(networkTransports)(
  'a peer whose name leads to its old address is dialled where it has called from (%s, mutual TLS)',
  async (_name, create) => {
    const cluster = new LoopbackCluster(create, ['a', 'b']);
    onTestFinished(() => cluster.close());
    const authority = makeAuthority('test', 1);
    const { key, certificate } = issueCertificate(authority, ['DNS:a', 'DNS:b', `DNS:${staleName}`, 'IP:127.0.0.1'], 1);
    const keys = { key: Buffer.from(key), cert: Buffer.from(certificate), ca: Buffer.from(authority.certificate) };
    const listed = cluster.listed.with(1, { ...cluster.listed[1]!, host: staleName });
    const options = { listed, security: { secret: null, tls: () => keys } };
    const [a, atA] = [cluster.make(0, 'a', options), new Recorder()];
    await a.start(atA);
    await cluster.make(1, 'b', options).start(new Recorder());
    await atA.until(() => atA.up.length === 1);
    expect(a.peers()).toMatchObject([
      { address: `${staleName}:${listed[1]!.port}`, state: 'connected', problem: null },
    ]);
  },
);
