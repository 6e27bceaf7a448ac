import { beforeEach, expect, it } from 'vitest';
import { ConnectionLog } from '../../../../../node/src/consensus/transport/peers/connection-log.ts';
import { silentLog } from '../../../../../node/src/lib/log.ts';
import { ManualClock } from '../../../../support/manual-clock.ts';

const retryMs = 2_000;
const refusal = 'refused: its disk was replaced';
let logged: string[];
let clock: ManualClock;
let connections: ConnectionLog;
beforeEach(() => {
  logged = [];
  clock = new ManualClock();
  connections = new ConnectionLog(
    {
      ...silentLog,
      info: (fields: object, message: string) => void logged.push(`${(fields as { peer: string }).peer} ${message}`),
    },
    clock,
  );
});

function connectAndRefuse(reason = refusal): void {
  connections.connected('b', 'h:1');
  clock.advance(5);
  connections.lost('b', reason, true);
  clock.advance(retryMs);
}

it('logs repeated refusals of a peer once, then once a minute or for a new reason', () => {
  for (let attempt = 0; attempt < 20; attempt += 1) connectAndRefuse();
  expect(logged).toEqual(['b connected', `b lost: ${refusal}`]);
  for (let attempt = 0; attempt < 20; attempt += 1) connectAndRefuse();
  expect(logged.slice(2)).toEqual([`b lost: ${refusal}`]);
  connectAndRefuse('refused: another cluster');
  expect(logged.slice(3)).toEqual(['b lost: refused: another cluster']);
});

it('logs the connection of a refused peer when it lasts, and then its loss at once', () => {
  connectAndRefuse();
  connections.connected('b', 'h:1');
  clock.advance(2_000);
  expect(logged.slice(2)).toEqual(['b connected']);
  connections.lost('b', refusal, true);
  expect(logged.slice(3)).toEqual([`b lost: ${refusal}`]);
});

it('logs every loss that is not a refusal', () => {
  const reset = (): void => {
    connections.connected('b', 'h:1');
    connections.lost('b', 'reset', false);
  };
  reset();
  reset();
  expect(logged).toEqual(['b connected', 'b lost: reset', 'b connected', 'b lost: reset']);
});

it('logs nothing after it is closed', () => {
  connectAndRefuse();
  connections.connected('b', 'h:1');
  connections.close();
  clock.advance(2_000);
  expect(logged).toHaveLength(2);
});
