// One node of examples/key-value as a process, like server.ts there, with what this test needs: orders on standard
// input slow its disk down and change the members, and its store can be broken to prove that the test notices.
import { randomUUID } from 'node:crypto';
import { createInterface } from 'node:readline';
import { parseArgs } from 'node:util';
import {
  createFileSnapshotStore,
  createGrpcTransport,
  createTcpTransport,
  createWalStore,
  defaultRaftLimits,
  openConsensus,
  openDataDirectory,
  systemClock,
  timingProfiles,
  TuttiError,
} from 'tutti/consensus';
import type { Consensus, Log } from 'tutti/consensus';
import { isWrite } from '../../../examples/key-value/commands.ts';
import type { Answer } from '../../../examples/key-value/commands.ts';
import { createExecute } from '../../../examples/key-value/leader.ts';
import type { Execute } from '../../../examples/key-value/leader.ts';
import { serve } from '../../../examples/key-value/serve.ts';
import { KeyValueStore } from '../../../examples/key-value/store.ts';
import { nodeDisk } from '../../../node/src/consensus/storage/disk/node-disk.ts';
import { parseClusterNodes } from '../../../node/src/consensus/transport/addresses.ts';
import { readingByLease } from './leased-reads.ts';
import type { Order } from './node-process.ts';
import { SlowDisk } from './slow-disk.ts';

/** Frequent and with hardly a trail, so that a node that was away for a few seconds needs a snapshot. */
const snapshotPolicy = { intervalMs: 1_000, entries: 100, logBytes: 64 * 1024, maxBytesPerSecond: 8 * 1024 * 1024 };
const limits = { ...defaultRaftLimits, maxTrailingBytes: 16 * 1024 };

/** All nodes read the same clock. */
const maxClockDriftPpm = 0;

const text = { type: 'string' } as const;
const { values } = parseArgs({
  options: {
    id: text,
    nodes: text,
    data: text,
    'http-port': text,
    transport: text,
    broken: text,
    'segment-bytes': text,
    joins: { type: 'boolean' },
    leases: { type: 'boolean' },
  },
  strict: true,
});
const { id = '', nodes = '', data = '', transport, broken, joins = false, leases = false } = values;
const segments = values['segment-bytes'] === undefined ? {} : { segmentBytes: Number(values['segment-bytes']) };

const say = (level: string) => (fields: object, message: string) =>
  process.stderr.write(`${JSON.stringify({ time: new Date(), level, message, ...fields })}\n`);
const log: Log = { debug: () => undefined, info: say('info'), warn: say('warn'), error: say('error') };

async function open(store: KeyValueStore, disk: SlowDisk): Promise<Consensus<Answer>> {
  const founders = parseClusterNodes(nodes, '--nodes');
  const own = founders.find((peer) => peer.id === id)!;
  const { host, port } = own;
  // As in openMember: a joining node is not a founder, and is reached at its own address.
  const place = joins
    ? { listed: founders.filter((peer) => peer !== own), selfIndex: own }
    : { listed: founders, selfIndex: founders.indexOf(own) };
  const directory = await openDataDirectory(data, { nodeId: id, fallbackNodeId: id }, segments);
  process.on('exit', () => directory.close());
  const { nodeId, incarnation, walDirectory, snapshotDirectory } = directory;
  const createTransport = transport === 'tcp' ? createTcpTransport : createGrpcTransport;
  return openConsensus<Answer>({
    self: { nodeId, incarnation, session: randomUUID(), region: '', apiAddress: '' },
    listedSize: founders.length,
    joins,
    store: createWalStore({ directory: walDirectory, nodeId, incarnation, disk, log, ...segments }),
    transport: (self) =>
      createTransport({
        self,
        ...place,
        clock: systemClock,
        log,
        bind: { host, port },
        security: { secret: null, tls: null },
      }),
    stateMachine: store,
    snapshots: { store: createFileSnapshotStore({ directory: snapshotDirectory, disk }), policy: snapshotPolicy },
    ...(leases ? { lease: { maxClockDriftPpm } } : {}),
    timings: timingProfiles.lan,
    limits,
    clock: systemClock,
    random: Math.random,
    log,
    proposedClusterId: randomUUID(),
  });
}

/** Simulates a store whose author found `consensus.read` too slow. */
const readingLocally =
  (store: KeyValueStore, execute: Execute): Execute =>
  (command) =>
    isWrite(command) ? execute(command) : Promise.resolve(store.look(command));

async function obey(order: Order): Promise<object> {
  if ('delayMs' in order) return { delayedSyncs: disk.setDelay(...order.delayMs) };
  const done =
    'successor' in order ? consensus.transferLeadership(order.successor) : consensus.changeMembers(order.changes);
  return done.then(
    () => ({ outcome: 'ok' }),
    (error: unknown) => ({ outcome: TuttiError.from(error).code }),
  );
}

const disk = new SlowDisk(nodeDisk);
const store = new KeyValueStore();
const consensus = await open(store, disk);
const plain = createExecute(consensus, store);
const execute = leases ? readingByLease(plain, { consensus, store, log }) : plain;
const { host } = parseClusterNodes(nodes, '--nodes').find((peer) => peer.id === id)!;
await serve({
  consensus,
  store,
  execute: broken === 'stale-reads' ? readingLocally(store, execute) : execute,
  http: { host, port: Number(values['http-port']) },
  onStopFailed: (error) => {
    log.error({}, `could not stop cleanly: ${String(error)}`);
    process.exitCode = 1;
  },
});
const orders = createInterface({ input: process.stdin });
orders.on('line', (line) => {
  void obey(JSON.parse(line) as Order).then((answer) => process.stdout.write(`${JSON.stringify(answer)}\n`));
});
// Lets the process end after an orderly stop, although more orders could come.
process.stdin.unref();
process.stdout.write(`${JSON.stringify({ id })}\n`);
