import { createServer, type Server } from 'node:http';
import { afterEach, describe, expect, it } from 'vitest';
import type { HttpClient } from '../../../../node/src/load/generator/http/client.ts';
import { httpLimits } from '../../../../node/src/load/generator/http/limits.ts';
import type { Lookup } from '../../../../node/src/load/generator/http/connect/resolver.ts';
import { aClient, closeAll, get, listen, ShiftedClock } from './a-client.ts';

afterEach(closeAll);

/** Starts a server that answers with its address. */
async function serverAt(address: string, port = 0): Promise<{ readonly port: number; readonly server: Server }> {
  const server = createServer((_, response) => response.end(address));
  return { port: await listen(server, address, port), server };
}

/** A name whose addresses the test can change, and the number of lookups. */
class Name {
  lookups = 0;
  addresses: readonly string[];
  readonly lookup: Lookup = (_, callback) => {
    this.lookups++;
    const { addresses } = this;
    setImmediate(() => callback(addresses.length === 0 ? new Error('not found') : null, addresses));
  };

  constructor(...addresses: readonly string[]) {
    this.addresses = addresses;
  }
}

const inTurn = async (client: HttpClient, port: number, turns: readonly number[]): Promise<string[]> => {
  const answers: string[] = [];
  for (const turn of turns) answers.push(await get(client, `http://shop.example:${port}/`, { turn }));
  return answers.map((answer) => answer.replace(/^200 127\.0\.0\./, ''));
};

// The long tests need a second loopback address, which not every system has.
describe('the addresses of a name', () => {
  it('are used in turn, and each turn stays with its address and its connection', { tags: 'long' }, async () => {
    const { port } = await serverAt('127.0.0.1');
    await serverAt('127.0.0.2', port);
    const name = new Name('127.0.0.2', '127.0.0.1');
    const client = aClient({}, name.lookup);
    expect(await inTurn(client, port, [0, 1, 2, 3, 1, 1])).toEqual(['1', '2', '1', '2', '2', '2']);
    expect([client.counts().connectionsOpened, name.lookups]).toEqual([2, 1]);
  });

  it('are replaced by the others while they refuse connections', { tags: 'long' }, async () => {
    const { port, server } = await serverAt('127.0.0.1');
    const clock = new ShiftedClock();
    const client = aClient(
      { pool: { maxIdlePerHost: 0, idleTimeoutMs: 1 } },
      new Name('127.0.0.1', '127.0.0.2').lookup,
      clock.nowMs,
    );
    expect(await inTurn(client, port, [0, 1, 1])).toEqual(['1', '1', '1']);
    expect(client.counts().connectionsOpened).toBe(3);
    await serverAt('127.0.0.2', port);
    expect(await inTurn(client, port, [1])).toEqual(['1']);
    clock.shiftMs += httpLimits.refusedAddressMs;
    expect(await inTurn(client, port, [1])).toEqual(['2']);
    server.close();
    expect(await inTurn(client, port, [0, 1])).toEqual(['2', '2']);
  });

  it(
    'of the other family are only used while all of the preferred one refuse connections',
    { tags: 'long' },
    async () => {
      const { port, server } = await serverAt('127.0.0.1');
      await listen(
        createServer((_, response) => response.end('IPv6')),
        '::1',
        port,
      );
      const client = aClient({ pool: { maxIdlePerHost: 0, idleTimeoutMs: 1 } }, new Name('127.0.0.1', '::1').lookup);
      expect(await inTurn(client, port, [0, 1, 2])).toEqual(['1', '1', '1']);
      server.close();
      expect(await inTurn(client, port, [0, 1])).toEqual(['200 IPv6', '200 IPv6']);
    },
  );

  it('are looked up again after a while, without a request that waits for it', { tags: 'long' }, async () => {
    const { port } = await serverAt('127.0.0.1');
    await serverAt('127.0.0.2', port);
    const [name, clock] = [new Name('127.0.0.1'), new ShiftedClock()];
    const client = aClient({}, name.lookup, clock.nowMs);
    expect(await inTurn(client, port, [0, 1])).toEqual(['1', '1']);
    name.addresses = ['127.0.0.2'];
    clock.shiftMs += httpLimits.lookupPeriodMs;
    expect(await inTurn(client, port, [0])).toEqual(['1']);
    expect(await inTurn(client, port, [0, 1])).toEqual(['2', '2']);
    expect(name.lookups).toBe(2);
  });

  it(
    'are looked up again when the only one refuses a connection, but not for each request',
    { tags: 'long' },
    async () => {
      const { port } = await serverAt('127.0.0.1');
      const [name, clock] = [new Name('127.0.0.2'), new ShiftedClock()];
      const client = aClient({}, name.lookup, clock.nowMs);
      expect(await inTurn(client, port, [0, 1, 2])).toEqual(['connect_error', 'connect_error', 'connect_error']);
      expect(name.lookups).toBe(1);
      name.addresses = ['127.0.0.1'];
      clock.shiftMs += httpLimits.lookupRetryMs;
      expect(await inTurn(client, port, [0])).toEqual(['1']);
      expect(name.lookups).toBe(2);
    },
  );

  it('stay in use for a minute if the name cannot be looked up any more', async () => {
    const { port } = await serverAt('127.0.0.1');
    const [name, clock] = [new Name('127.0.0.1'), new ShiftedClock()];
    const client = aClient({}, name.lookup, clock.nowMs);
    await inTurn(client, port, [0]);
    name.addresses = [];
    for (const shiftMs of [httpLimits.lookupPeriodMs, httpLimits.lookupValidMs - 5000]) {
      clock.shiftMs = shiftMs;
      expect(await inTurn(client, port, [0, 0])).toEqual(['1', '1']);
    }
    clock.shiftMs = httpLimits.lookupValidMs;
    expect(await inTurn(client, port, [0])).toEqual(['dns_error']);
  });
});
