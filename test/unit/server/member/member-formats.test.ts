import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { ConsensusStatus, ObservedEvent } from '../../../../node/src/consensus/member/consensus.ts';
import type { Membership } from '../../../../node/src/consensus/raft/types.ts';
import type { PeerIdentity } from '../../../../node/src/consensus/transport/transport.ts';
import { silentLog } from '../../../../node/src/lib/log.ts';
import { MemberFormats } from '../../../../node/src/server/member/member-formats.ts';
import { observed } from '../../../support/observed.ts';

const membership: Membership = {
  clusterId: 'cluster',
  voters: ['a', 'b'].map((id) => ({ id, incarnation: `disk-${id}` })),
  learners: ['c'],
  unmet: 0,
  awaited: [],
  outgoing: null,
  addresses: {},
  removed: [],
};

let directory: string;
let warnings: string[];
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'tutti-formats-'));
  warnings = [];
});
afterEach(() => rmSync(directory, { recursive: true }));

const file = (): string => join(directory, 'member-formats.json');
const open = (): Promise<MemberFormats> =>
  MemberFormats.open(directory, { ...silentLog, warn: (_fields, message) => void warnings.push(message) });

/** Starts a node, lets these peers connect with these formats, and stops the node. */
async function meet(formats: Readonly<Record<string, number | null>>, current = membership): Promise<void> {
  const listeners: ((event: ObservedEvent) => void)[] = [];
  const stop = (await open()).watch({
    peers: () => [],
    status: () => ({ membership: current }) as ConsensusStatus,
    subscribe: (listener) => {
      listeners.push(listener);
      return () => undefined;
    },
  });
  for (const [nodeId, readableFormat] of Object.entries(formats)) {
    const peer = { nodeId, incarnation: `disk-${nodeId}`, readableFormat } as PeerIdentity;
    for (const tell of listeners) tell(observed({ kind: 'peerUp', peer }));
  }
  await stop();
}

async function remembered(current = membership): Promise<readonly (number | null)[]> {
  const formats = await open();
  return ['b', 'c'].map((id) => formats.formatOf(id, current));
}

it('remembers the last announcement of each member, even if it is lower', async () => {
  expect(await remembered()).toEqual([null, null]);
  await meet({ b: 23, c: 22 });
  expect(await remembered()).toEqual([23, 22]);
  await meet({ b: 21 });
  expect(await remembered()).toEqual([21, 22]);
  expect(warnings).toEqual([]);
});

it('knows nothing about a member that has another disk now', async () => {
  await meet({ b: 23, c: 23 });
  expect(await remembered({ ...membership, voters: [{ id: 'b', incarnation: 'new' }] })).toEqual([null, 23]);
  for (const incarnation of ['disk-c', ''])
    expect(await remembered({ ...membership, removed: [{ id: 'c', incarnation }] })).toEqual([23, null]);
});

it('drops former members from the file', async () => {
  await meet({ b: 23, c: 23 });
  await meet({ b: 23 }, { ...membership, learners: [] });
  expect(await remembered()).toEqual([23, null]);
});

it.each(['', '[{"id":"b","incarnation":"disk-b","readableFormat":"23"}]'])(
  'replaces the damaged file %j',
  async (text) => {
    writeFileSync(file(), text);
    await meet({ c: 23 });
    expect(await remembered()).toEqual([null, 23]);
    expect(warnings).toEqual([expect.stringContaining('(damaged)')]);
  },
);

it('deletes a file that it cannot update, and warns once', async () => {
  await meet({ b: 23 });
  mkdirSync(`${file()}.new`);
  await meet({ b: 15, c: 15 });
  expect(existsSync(file())).toBe(false);
  expect(warnings).toEqual([expect.stringContaining('cannot write')]);
});
