import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { TuttiError } from '../../../../../node/src/lib/errors.ts';
import { emptyHardState } from '../../../../../node/src/consensus/raft/types.ts';
import { openDataDirectory } from '../../../../../node/src/consensus/storage/data-dir/data-dir.ts';
import { createWalStore } from '../../../../../node/src/consensus/storage/wal/wal-store.ts';

let parent: string;
let directory: string;
beforeEach(() => {
  parent = mkdtempSync(join(tmpdir(), 'tutti-data-'));
  directory = join(parent, 'data');
});
afterEach(() => rmSync(parent, { recursive: true }));

const ids = { nodeId: null, fallbackNodeId: 'host-1' };

async function refusal(path: string, given: Parameters<typeof openDataDirectory>[1] = ids): Promise<TuttiError> {
  const outcome = await openDataDirectory(path, given).then(
    () => null,
    (error: unknown) => error,
  );
  expect(outcome).toBeInstanceOf(TuttiError);
  return outcome as TuttiError;
}

it('creates the directory, an incarnation and a log at the first start, and keeps them', async () => {
  const first = await openDataDirectory(directory, { nodeId: 'node-1', fallbackNodeId: 'host-1' });
  expect(first).toMatchObject({ nodeId: 'node-1', walDirectory: join(directory, 'wal') });
  expect(first.incarnation).toMatch(/^[0-9a-f]{32}$/);
  expect(statSync(directory).mode & 0o777).toBe(0o700);
  const log = createWalStore({ directory: first.walDirectory, ...first });
  expect(await log.open()).toEqual({
    hardState: emptyHardState,
    base: { index: 0, term: 0 },
    entries: [],
  });
  await log.close();
  first.close();
  const again = await openDataDirectory(directory, ids);
  expect(again).toMatchObject({ nodeId: 'node-1', incarnation: first.incarnation });
  again.close();
  expect(existsSync(join(directory, 'lock'))).toBe(false);
});

it('uses the fallback id at the first start, and gives another directory another incarnation', async () => {
  const one = await openDataDirectory(directory, ids);
  const two = await openDataDirectory(join(parent, 'other'), ids);
  expect(one.nodeId).toBe('host-1');
  expect(one.incarnation).not.toBe(two.incarnation);
  one.close();
  two.close();
});

it('checks the id before saving it, so that a corrected start is not bound to it', async () => {
  const check = (nodeId: string): void => {
    throw new TuttiError('SETTINGS_INVALID', `${nodeId} is not in the list`);
  };
  expect((await refusal(directory, { ...ids, check })).message).toBe('host-1 is not in the list');
  expect(readdirSync(parent)).toEqual([]);
  const corrected = await openDataDirectory(directory, { nodeId: 'node-1', fallbackNodeId: 'host-1' });
  expect(corrected.nodeId).toBe('node-1');
  corrected.close();
  expect((await refusal(directory, { ...ids, check })).message).toBe('node-1 is not in the list');
});

it('refuses an id other than the saved one, and names both', async () => {
  (await openDataDirectory(directory, { nodeId: 'node-1', fallbackNodeId: 'host-1' })).close();
  const error = await refusal(directory, { nodeId: 'node-2', fallbackNodeId: 'host-1' });
  expect(error.code).toBe('SETTINGS_INVALID');
  expect(error.message).toMatch(/CLUSTER_NODE_ID is "node-2".*"node-1"/);
  expect(error.message).toContain(directory);
  // The refused start has released the directory.
  (await openDataDirectory(directory, ids)).close();
});

it('refuses an invalid id, and leaves nothing behind', async () => {
  for (const nodeId of ['', 'ä'.repeat(128)]) {
    expect(await refusal(directory, { nodeId, fallbackNodeId: 'host-1' })).toMatchObject({ code: 'SETTINGS_INVALID' });
  }
  expect(readdirSync(parent)).toEqual([]);
});

it('refuses a second opening while the first is open', async () => {
  const first = await openDataDirectory(directory, ids);
  const error = await refusal(directory);
  expect(error.code).toBe('DATA_DIR_UNUSABLE');
  expect(error.message).toContain(`process ${process.pid}`);
  first.close();
});

it('stays closed to others until its log has closed, however late: a second process would destroy the log', async () => {
  const first = await openDataDirectory(directory, ids);
  const log = createWalStore({ directory: first.walDirectory, ...first });
  const disk = Promise.withResolvers<null>();
  const close = log.close.bind(log);
  log.close = () => disk.promise.then(close);
  const held = first.holdFor(log);
  await held.open();
  const closing = held.close();
  first.close();
  expect(first.isLogOpen()).toBe(true);
  expect((await refusal(directory)).code).toBe('DATA_DIR_UNUSABLE');
  disk.resolve(null);
  await closing;
  (await openDataDirectory(directory, ids)).close();
});

it('is free again if its log could not be opened', async () => {
  const first = await openDataDirectory(directory, ids);
  const log = createWalStore({ directory: first.walDirectory, ...first, nodeId: 'another' });
  await expect(first.holdFor(log).open()).rejects.toMatchObject({ code: 'DATA_DIR_UNUSABLE' });
  first.close();
  (await openDataDirectory(directory, ids)).close();
});

it('refuses to create a new log in place of a deleted one, whose votes would be forgotten', async () => {
  (await openDataDirectory(directory, ids)).close();
  rmSync(join(directory, 'wal'), { recursive: true });
  const error = await refusal(directory);
  expect(error.code).toBe('LOG_DAMAGED');
  expect(error.message).toContain('empty this data directory, and no other');
});

it('refuses to create a new identity beside an existing log', async () => {
  (await openDataDirectory(directory, ids)).close();
  rmSync(join(directory, 'identity.json'));
  const error = await refusal(directory);
  expect(error.code).toBe('DATA_DIR_UNUSABLE');
  expect(error.message).toContain('no identity.json');
  expect(error.message).toContain('empty this data directory, and no other');
});

it('creates a new member if identity and log were deleted, and deletes the old snapshots, which name the old one', async () => {
  const first = await openDataDirectory(directory, ids);
  first.close();
  writeFileSync(join(first.snapshotDirectory, '0000000000000010-3.snapshot'), 'x');
  for (const name of ['identity.json', 'wal']) rmSync(join(directory, name), { recursive: true });
  const next = await openDataDirectory(directory, ids);
  next.close();
  expect(next.incarnation).not.toBe(first.incarnation);
  expect(readdirSync(next.snapshotDirectory)).toEqual([]);
});

it('completes a first start that died before or between creating the identity and the log', async () => {
  (await openDataDirectory(directory, ids)).close();
  const path = join(directory, 'identity.json');
  const identity = JSON.parse(readFileSync(path, 'utf8')) as Record<string, unknown>;
  writeFileSync(path, JSON.stringify({ ...identity, logCreated: false }));
  rmSync(join(directory, 'wal'), { recursive: true });
  writeFileSync(`${path}.new`, '{"half');
  const again = await openDataDirectory(directory, ids);
  expect(again.incarnation).toBe(identity.incarnation);
  again.close();
  expect(readdirSync(join(directory, 'wal'))).toHaveLength(1);
  expect(JSON.parse(readFileSync(path, 'utf8'))).toMatchObject({ logCreated: true, formatVersion: 1 });
});

it.each([
  ['is not JSON', '{"half'],
  ['has format version 3', '{"formatVersion": 3}'],
  [
    'names the unknown storage "x"',
    `{"formatVersion": 2, "nodeId": "a", "incarnation": "${'0'.repeat(32)}", "logCreated": true, "storage": "x"}`,
  ],
  ['has format version undefined', 'null'],
  ['has no node id', '{"formatVersion": 1, "nodeId": ""}'],
  ['has no valid incarnation', '{"formatVersion": 1, "nodeId": "a", "incarnation": "xyz"}'],
  ['does not say', `{"formatVersion": 1, "nodeId": "a", "incarnation": "${'0'.repeat(32)}"}`],
])('refuses an identity that %s', async (what, text) => {
  mkdirSync(directory);
  writeFileSync(join(directory, 'identity.json'), text);
  const error = await refusal(directory);
  expect(error.code).toBe('DATA_DIR_UNUSABLE');
  expect(error.message).toContain(`identity.json ${what}`);
  expect(error.message).toContain('empty this data directory, and no other');
});

it('creates parents with the usual permissions, and the directory itself without access for others', async () => {
  const deep = join(parent, 'x', 'y', 'data');
  (await openDataDirectory(deep, ids)).close();
  expect(statSync(deep).mode & 0o777).toBe(0o700);
  mkdirSync(join(parent, 'plain'));
  expect(statSync(join(parent, 'x')).mode).toBe(statSync(join(parent, 'plain')).mode);
});

it('reports what is wrong with a path and what to do: file as parent, file in the way, no permission', async () => {
  writeFileSync(join(parent, 'file'), '');
  for (const below of [['data'], ['deep', 'data']]) {
    const noParent = await refusal(join(parent, 'file', ...below));
    expect(noParent.code).toBe('DATA_DIR_UNUSABLE');
    expect(noParent.message).toContain('data: ENOTDIR, ');
  }
  const inTheWay = await refusal(join(parent, 'file'));
  expect(inTheWay.code).toBe('DATA_DIR_UNUSABLE');
  expect(inTheWay.message).toMatch(/ENOTDIR, .*choose another path/);
  // Not writable for anyone, even root.
  const forbidden = await refusal('/proc/tutti-data');
  expect(forbidden.code).toBe('DATA_DIR_UNUSABLE');
  expect(forbidden.message).toMatch(/\/proc\/tutti-data: E[A-Z]+, .*:/);
});

const vote = { ticket: 1, hardState: { ...emptyHardState, term: 7 }, truncateFrom: null, base: null, entries: [] };

it(
  'forgets a membership but not its id: the next start has a new incarnation, even after an interruption',
  { tags: 'long' },
  async () => {
    const first = await openDataDirectory(directory, { nodeId: 'node-1', fallbackNodeId: 'host-1' });
    const log = createWalStore({ directory: first.walDirectory, ...first });
    await log.open();
    await log.append(vote);
    await log.close();
    const segments = readdirSync(first.walDirectory).map(
      (name) => [name, readFileSync(join(first.walDirectory, name))] as const,
    );
    writeFileSync(join(first.snapshotDirectory, 'left-over'), 'x');
    await first.forget();
    first.close();
    expect([readdirSync(first.walDirectory), readdirSync(first.snapshotDirectory)]).toEqual([[], []]);
    // Simulates a `forget` that ended before the log was gone.
    for (const [name, content] of segments) writeFileSync(join(first.walDirectory, name), content);

    const next = await openDataDirectory(directory, ids);
    expect(next.nodeId).toBe('node-1');
    expect(next.incarnation).not.toBe(first.incarnation);
    const fresh = createWalStore({ directory: next.walDirectory, ...next });
    expect(await fresh.open()).toMatchObject({ hardState: emptyHardState, entries: [] });
    await fresh.close();
    next.close();
  },
);
