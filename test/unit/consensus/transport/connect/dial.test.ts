import { afterAll, expect, it, vi } from 'vitest';
import { dial, onPortClosed } from '../../../../../node/src/consensus/transport/connect/dial.ts';
import { tcpWire } from '../../../../../node/src/consensus/transport/tcp/wire.ts';
import { TlsClient } from '../../../../../node/src/consensus/transport/tls/mutual-tls.ts';
import { ManualClock } from '../../../../support/manual-clock.ts';

// Test files share the modules that a worker has loaded. Those that use the real node:dns are loaded again, for this
// file and for those after it.
const lookups = vi.hoisted((): string[] => {
  vi.resetModules();
  return [];
});
afterAll(() => void vi.resetModules());
// The lookup never completes, as if no server answered.
vi.mock('node:dns', () => ({ lookup: (host: string) => void lookups.push(host) }));

it('a pending lookup of a host name is shared by all attempts to connect', () => {
  const keys = new TlsClient({ cert: '', key: '', ca: '' }, 'silent.test');
  for (const tls of [null, null, keys]) {
    dial(tcpWire, { host: 'silent.test', port: 1, tls, clock: new ManualClock() }).destroy();
  }
  onPortClosed('silent.test', 1, () => undefined);
  expect(lookups).toEqual(['silent.test']);
});
