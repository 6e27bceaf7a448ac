import { once } from 'node:events';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { MessageHandler } from '../../../../node/src/load/generator/message-handler.ts';
import type { FromGenerator } from '../../../../node/src/load/generator/messages.ts';
import { repeatRounds, warmUp, warmUpIterations } from '../../../../node/src/load/generator/warm-up.ts';
import type { Plan } from '../../../../node/src/load/plan/plan.ts';
import { openSockets } from '../../../support/open-sockets.ts';
import { aPlan } from '../../../unit/load/generator/fixtures.ts';

const share = { node: 'a', index: 0, of: 1 };
const opened = Promise.resolve();

function prepared(plan: Plan, warm: typeof warmUp, openWithinMs = 0): Promise<FromGenerator> {
  return new Promise((resolve) => {
    const handler = new MessageHandler((message) => message.kind !== 'opening' && resolve(message), warm);
    handler.receive({ kind: 'prepare', plan, seed: 1, share, openWithinMs });
  });
}

/** Counts open resources of this process. A server on a port is a `TCPServerWrap`; one on a local socket is a pipe. */
const open = (kind: string): number => process.getActiveResourcesInfo().filter((each) => each.startsWith(kind)).length;

describe('the warm-up of a generator', () => {
  it.each([{ model: 'rps', ratePerSecond: 1_000 } as const, { model: 'concurrent' } as const])(
    'runs iterations of the model $model, opens no port and leaves nothing open',
    async (load) => {
      const before = new Set(openSockets());
      const [ports, pipes] = [open('TCP'), open('Pipe')];
      const warming = warmUp(aPlan({ load, workers: 1 }), 100, opened);
      expect([open('TCP'), open('Pipe')]).toEqual([ports, pipes + 1]);
      // How many there are depends on the machine. The tests of the rounds below have a clock of their own.
      expect(await warming).toBeGreaterThan(0);
      const left = (): number => openSockets().filter((socket) => !before.has(socket)).length;
      await vi.waitFor(() => expect(left()).toBe(0), 30_000);
    },
  );

  it('runs about as many iterations as asked for, in the plan’s version of HTTP and without its proxy', async () => {
    const keys = { httpVersion: '2', proxy: 'not a proxy' } as const;
    const answered = await warmUp(aPlan({ load: { model: 'rps', ratePerSecond: 10 }, ...keys }), 10, opened);
    expect(answered).toBeGreaterThan(0);
    expect(answered).toBeLessThan(30);
  });

  it.each([
    { what: 'one round if that is enough', perRound: 300, roundMs: 170, rounds: 1 },
    { what: 'more rounds until there are enough iterations', perRound: 50, roundMs: 170, rounds: 4 },
    { what: 'no round that would start after a second', perRound: 1, roundMs: 300, rounds: 4 },
  ])('takes $what', async ({ perRound, roundMs, rounds }) => {
    let nowMs = 5_000;
    const leftMs: number[] = [];
    const round = (left: number): Promise<number> => {
      leftMs.push(left);
      nowMs += roundMs;
      return Promise.resolve(perRound);
    };
    expect(await repeatRounds(round, 200, () => nowMs)).toBe(rounds * perRound);
    expect(leftMs).toEqual(Array.from({ length: rounds }, (_, index) => 2_000 - index * roundMs));
  });

  it('is over when the generator reports that it is prepared', async () => {
    let isWarm = false;
    const message = await prepared(aPlan(), async (plan) => {
      const completed = await warmUp(plan, 10, opened);
      isWarm = true;
      return completed;
    });
    expect([message, isWarm]).toEqual([{ kind: 'prepared', cold: null }, true]);
  });

  it('grows with the load of one generator', async () => {
    const atRate = (ratePerSecond: number): Plan => aPlan({ load: { model: 'rps', ratePerSecond } });
    const ofUsers = (workers: number): Plan => aPlan({ load: { model: 'concurrent' }, workers });
    const plans = [atRate(20), atRate(4_000), atRate(100_000), ofUsers(10), ofUsers(10_000)];
    expect(plans.map((plan) => warmUpIterations(plan, 2, 1))).toEqual([0, 200, 5_000, 0, 2_300]);
    expect(warmUpIterations(atRate(20), 2, 3)).toBeGreaterThan(0);
    expect(await warmUp(atRate(20), 0, opened)).toBe(0);
  });

  it('begins while connections are being opened, and sends nothing to the target', async () => {
    const sockets: Socket[] = [];
    const target = createServer((socket) => sockets.push(socket.resume())).listen(0, '127.0.0.1');
    onTestFinished(() => {
      target.close();
      for (const socket of sockets) socket.destroy();
    });
    await once(target, 'listening');
    const baseUrl = `http://127.0.0.1:${(target.address() as AddressInfo).port}`;
    let openAtFirst = NaN;
    const warm: typeof warmUp = (...job) => {
      openAtFirst = sockets.length;
      return warmUp(...job);
    };
    await prepared(aPlan({ baseUrl, load: { model: 'concurrent' }, workers: 300 }), warm, 60_000);
    await vi.waitFor(() => expect(sockets).toHaveLength(300), 30_000);
    expect(openAtFirst).toBeLessThan(200);
    expect(sockets.filter(({ bytesRead }) => bytesRead > 0)).toEqual([]);
  });

  it('may fail without failing the run, and the generator reports why', async () => {
    const message = await prepared(aPlan(), () => Promise.reject(new Error('no socket to be had')));
    expect(message).toEqual({ kind: 'prepared', cold: 'no socket to be had' });
  });
});
