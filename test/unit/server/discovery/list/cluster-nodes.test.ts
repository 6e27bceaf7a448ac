import { expect, it, vi } from 'vitest';
import { portProblem, readClusterNodes } from '../../../../../node/src/server/discovery/list/cluster-nodes.ts';
import { readSettings } from '../../../../../node/src/settings/read.ts';

const own = (port: number, advertisedPort?: number): Parameters<typeof portProblem>[1] => ({
  bind: { host: '0.0.0.0', port },
  advertise: advertisedPort === undefined ? null : { host: 'proxy', port: advertisedPort },
  interfaceAddresses: ['127.0.0.1', '10.0.0.3'],
  hostName: 'three',
  resolved: new Map([['three.local', ['10.0.0.3']]]),
});
const listed = (host: string): Parameters<typeof portProblem>[0] => ({ id: 'c', host, port: 7003 });

it.each(['127.0.0.1', 'localhost', '10.0.0.3', '::ffff:10.0.0.3', 'three.local'])(
  'a node warns if it listens on another port than its own entry in the list says, which is %s',
  (host) => {
    expect(portProblem(listed(host), own(7013))).toContain('listens on 0.0.0.0:7013 (CLUSTER_BIND_ADDR)');
    expect(portProblem(listed(host), own(7003))).toBeNull();
  },
);

it('it does not warn if the entry has the address of another machine, or if CLUSTER_SELF_ADDR matches it', () => {
  expect(portProblem(listed('10.0.0.9'), own(7013))).toBeNull();
  expect(portProblem(listed('unknown.local'), own(7013))).toBeNull();
  expect(portProblem(listed('10.0.0.3'), own(7013, 7003))).toBeNull();
});

it('a node looks up its own name only if it must, because name servers cache that a new pod is unknown', async () => {
  const lookup = vi.fn(() => Promise.resolve(['127.0.0.1']));
  const read = (more: Record<string, string>): ReturnType<typeof readClusterNodes> =>
    readClusterNodes(
      readSettings({ CLUSTER_NODES: 'a=a.tutti:7000', CLUSTER_BIND_ADDR: '0.0.0.0:7000', ...more }),
      lookup,
    );
  await read({ CLUSTER_NODE_ID: 'a' });
  await read({ CLUSTER_NODE_ID: 'b', CLUSTER_ELASTIC: 'true', CLUSTER_SELF_ADDR: 'b.tutti:7000' });
  expect(lookup).not.toHaveBeenCalled();

  expect((await read({})).listedIdHere()).toBe('a');
  const onWrongPort = await read({ CLUSTER_NODE_ID: 'a', CLUSTER_BIND_ADDR: '0.0.0.0:7010' });
  expect(onWrongPort.portProblem(0)).toContain('listens on 0.0.0.0:7010');
});
