import { connectionProblem } from '../../../../node/src/consensus/member/peers/unconnected-peer.ts';
import { beforeEach, expect, it } from 'vitest';
import { silentLog } from '../../../../node/src/lib/log.ts';
import { watchUnreachable } from '../../../../node/src/server/member/watch-unreachable.ts';
import type { PeerStatus } from '../../../../node/src/consensus/transport/transport.ts';
import { ManualClock } from '../../../support/manual-clock.ts';

const peer = (state: PeerStatus['state'], problem: string | null): PeerStatus => ({
  address: '127.0.0.1:7002',
  expectedId: 'b',
  identity: null,
  state,
  problem,
  lastHeardMs: null,
});

let status: PeerStatus;
let logged: string[];
let clock: ManualClock;
let end: () => void;
beforeEach(() => {
  status = peer('connecting', 'ECONNREFUSED');
  logged = [];
  clock = new ManualClock();
  const log = { ...silentLog, warn: (_fields: object, message: string) => void logged.push(message) };
  end = watchUnreachable(() => [status], 'CLUSTER_NODES', clock, log);
});
const pass = (seconds: number): void => clock.advance(seconds * 1000);

it('logs an address that is unreachable for three seconds, once per reason, and again after a connection', () => {
  pass(2);
  expect(logged).toEqual([]);
  pass(5);
  expect(logged).toEqual([expect.stringMatching(/^cannot reach .*127\.0\.0\.1:7002.*CLUSTER_NODES.*: ECONNREFUSED$/)]);
  status = peer('connecting', 'EHOSTUNREACH');
  pass(3);
  expect(logged).toHaveLength(2);
  status = peer('connected', null);
  pass(1);
  status = peer('connecting', 'EHOSTUNREACH');
  pass(6);
  expect(logged).toHaveLength(3);
  end();
  status = peer('connecting', 'ETIMEDOUT');
  pass(10);
  expect(logged).toHaveLength(3);
});

it('logs two alternating reasons once each, and no more than eight different ones', () => {
  for (let second = 0; second < 60; second += 1) {
    status = peer('connecting', second % 2 === 0 ? 'ECONNREFUSED' : 'no answer within 3000 ms');
    pass(1);
  }
  expect(logged).toHaveLength(2);
  for (let second = 0; second < 60; second += 1) {
    status = peer('connecting', `error ${second}`);
    pass(1);
  }
  expect(logged).toHaveLength(8);
});

it('logs the reason that the health shows if the peer answers', () => {
  status = { ...peer('connecting', null), lastHeardMs: 5 };
  pass(5);
  const reason = connectionProblem(status);
  expect(reason).toBeTypeOf('string');
  expect(logged).toEqual([expect.stringMatching(/^not connected .*127\.0\.0\.1:7002/)]);
  expect(logged[0]).toContain(reason);
});

it('logs nothing for a peer that was refused, because it was reached', () => {
  status = peer('refused', 'another cluster');
  pass(60);
  expect(logged).toEqual([]);
});

it('gives the peers of a large cluster time to be dialled, but logs a failure without that delay', () => {
  end();
  const waiting = Array.from({ length: 29 }, (_, port) => ({ ...peer('connecting', null), address: `other:${port}` }));
  const log = { ...silentLog, warn: () => void logged.push('warning') };
  watchUnreachable(() => [status, ...waiting], 'CLUSTER_NODES', clock, log);
  pass(20);
  expect(logged).toHaveLength(1);
  pass(10);
  expect(logged).toHaveLength(30);
});
