import net from 'node:net';
import { expect, it, vi } from 'vitest';
import {
  identify,
  identifyTimeoutMs,
  type IdentifyOptions,
} from '../../../../../node/src/consensus/transport/connect/identify.ts';
import { tcpWire } from '../../../../../node/src/consensus/transport/tcp/wire.ts';
import { ManualClock } from '../../../../support/manual-clock.ts';

it('identify has time left for the second address of a host name', async () => {
  const connect = vi.spyOn(net, 'connect');
  const self = {
    nodeId: 'a',
    incarnation: '1',
    session: '1',
    clusterId: null,
    listedSize: 1,
    region: '',
    apiAddress: '',
  };
  const handshake = (): ReturnType<IdentifyOptions['handshake']> => ({
    self: { ...self, electionPriority: 0, isLearner: false },
    selfAddress: 'a:1',
  });
  expect(
    await identify(
      { wire: tcpWire, tls: null, clock: new ManualClock(), handshake, onProblem: vi.fn() },
      '127.0.0.1:1',
    ),
  ).toBeNull();
  const [{ autoSelectFamilyAttemptTimeout: firstMs }] = connect.mock.calls[0] as unknown as [net.TcpNetConnectOpts];
  connect.mockRestore();
  expect(firstMs).toBeLessThanOrEqual(identifyTimeoutMs / 2);
});
