import { EventEmitter } from 'node:events';
import type { OnReadOpts, Socket } from 'node:net';
import { describe, expect, it } from 'vitest';
import { createEngine } from '../../../../../node/src/load/generator/create-engine.ts';
import type { Address } from '../../../../../node/src/load/generator/http/connect/addresses.ts';
import type { Plan } from '../../../../../node/src/load/plan/plan.ts';
import { addMeasurements, createMeasurements } from '../../../../../node/src/load/measure/merge.ts';
import { aPlan, VirtualClock } from '../fixtures.ts';

// Names and sockets are fakes here: nothing in this file reaches a network.
const names: Record<string, readonly string[]> = {
  'shop.test': ['192.0.2.1'],
  'metadata.test': ['169.254.169.254'],
  'printer.test': ['fe80::1%eth0', '192.0.2.2'],
};

/** Runs one iteration against a site that answers, or redirects to `location`. */
function visit(keys: Partial<Plan>, { location = '', allowMetadataAddresses = false } = {}) {
  const plan = aPlan({ load: { model: 'rps', ratePerSecond: 1 }, durationMs: 1_000, ...keys });
  const clock = new VirtualClock();
  const soon = (then: () => void): unknown => clock.at(clock.nowMs() + 1, then);
  const connected: string[] = [];
  const connect = ({ address }: Address, onread: OnReadOpts): Socket => {
    const buffer = onread.buffer as Buffer;
    connected.push(address);
    const head = location !== '' && address === '192.0.2.1' ? `302 Found\r\nLocation: ${location}` : '200 OK';
    const response = Buffer.from(`HTTP/1.1 ${head}\r\nContent-Length: 0\r\n\r\n`);
    const write = (): unknown => soon(() => onread.callback(response.copy(buffer), buffer));
    const socket = Object.assign(new EventEmitter(), { writableLength: 0, destroy: () => undefined, write });
    soon(() => socket.emit('connect'));
    return socket as unknown as Socket;
  };
  const measurements = createMeasurements(plan);
  const { engine, client } = createEngine(
    {
      plan,
      seed: 1,
      share: { node: 'a', index: 0, of: 1 },
      started: () => undefined,
      emit: (interval) => addMeasurements(measurements, interval.measurements),
    },
    {
      loop: { nowMs: () => clock.nowMs(), at: (atMs, then) => clock.at(atMs, then), busyMs: () => 0, cpuMs: () => 0 },
      network: { maxConnections: 10, connect },
      lookup: (host, callback) => callback(null, names[host] ?? []),
      allowMetadataAddresses,
    },
  );
  engine.setTables([{ fromMs: 0, slots: ['a'] }]);
  engine.extendHorizon(1_000);
  engine.start(0);
  engine.drain(1_000, 2_000);
  clock.advanceTo(2_000);
  return { client, connected, step: measurements.scenarios[0]!.steps[0]! };
}

describe.each([
  '169.254.169.254',
  'metadata.test',
  '0xa9fea9fe',
  '[::ffff:169.254.169.254]',
  '[64:ff9b::a9fe:a9fe]',
  '[fe80::1]',
  '[fd20:ce::254]',
  '[fd00:ec2::254]',
  '100.100.100.200',
])('%s', (host) => {
  it('is refused as a target before the start, and gets no connection', async () => {
    const { client, connected } = visit({ baseUrl: `http://${host}` });
    await expect(client.prepare()).rejects.toThrow('ALLOW_METADATA_ADDRESSES');
    expect(connected).toEqual([]);
  });

  it('is refused in a redirect, unless the operator allows it', () => {
    const location = `http://${host}/token`;
    const { connected, step } = visit({ baseUrl: 'http://shop.test' }, { location });
    expect(connected).toEqual(['192.0.2.1']);
    expect(step.errorReasons.get('connect_error')).toContain('link-local or metadata address');
    const allowed = visit({ baseUrl: 'http://shop.test' }, { location, allowMetadataAddresses: true });
    expect(allowed.connected).toHaveLength(2);
    expect(allowed.step.errors.size).toBe(0);
  });
});

it('a plan cannot give a name such an address by itself', () => {
  const resolve = { host: 'shop.test', address: '169.254.169.254', port: 80 };
  const { connected, step } = visit({ baseUrl: 'http://shop.test', resolve });
  expect(connected).toEqual([]);
  expect([...step.errors]).toEqual([['connect_error', 1]]);
});

it('a name that has other addresses too is reached at those', () => {
  expect(visit({ baseUrl: 'http://printer.test' }).connected).toEqual(['192.0.2.2']);
});

it.each([
  { proxy: 'http://169.254.169.254', baseUrl: 'http://shop.test' },
  { proxy: 'http://metadata.test', baseUrl: 'http://shop.test' },
  { proxy: 'http://shop.test', baseUrl: 'http://0xa9fea9fe' },
  { proxy: 'http://shop.test', baseUrl: 'http://Metadata.Google.Internal.' },
  {
    proxy: 'http://shop.test',
    baseUrl: 'http://a.test',
    resolve: { host: 'a.test', address: 'fd20:ce::254', port: 80 },
  },
])('neither a proxy nor its target may be such an address: $proxy for $baseUrl', (keys) => {
  const { connected, step } = visit(keys);
  expect(connected).toEqual([]);
  expect(step.errorReasons.get('connect_error')).toContain('link-local or metadata address');
});
