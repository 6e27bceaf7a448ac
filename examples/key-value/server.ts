import { flushCompileCache } from 'node:module';
import { parseArgs } from 'node:util';
import type { Log, StorageKind } from 'tutti/consensus';
import { TuttiError, openMember } from 'tutti/consensus';
import type { Answer } from './commands.ts';
import { createExecute } from './leader.ts';
import { serve } from './serve.ts';
import { KeyValueStore } from './store.ts';

const usage =
  'node examples/key-value/server.ts --id a --nodes a=127.0.0.1:7101,b=127.0.0.1:7102,c=127.0.0.1:7103 ' +
  '--http 127.0.0.1:8101 --data DIRECTORY [--transport grpc|tcp] [--join 127.0.0.1:7104] ' +
  '[--storage wal|lmdb|level|postgres] [--postgres-url URL]';

const storageKinds: readonly StorageKind[] = ['wal', 'lmdb', 'level', 'postgres'];
const loopbackHosts = ['127.0.0.1', 'localhost', '[::1]'];

interface Settings {
  readonly id: string;
  readonly nodes: string;
  readonly dataDirectory: string;
  readonly http: { readonly host: string; readonly port: number };
  readonly transport: 'grpc' | 'tcp';
  /** This node's own address, if it waits until the others add it. */
  readonly join?: string;
  readonly storage: StorageKind;
  readonly postgresUrl?: string;
}

function readSettings(): Settings {
  const text = { type: 'string' } as const;
  const options = { id: text, nodes: text, http: text, data: text, transport: text, join: text };
  const { values } = parseArgs({ options: { ...options, storage: text, 'postgres-url': text } });
  const { id, nodes, http, data, transport = 'grpc', join } = values;
  if (id === undefined || nodes === undefined || http === undefined || data === undefined) {
    throw new TypeError('--id, --nodes, --http and --data are required');
  }
  if (transport !== 'grpc' && transport !== 'tcp')
    throw new TypeError(`--transport: "${transport}" is not grpc or tcp`);
  return {
    id,
    nodes,
    dataDirectory: data,
    http: readHttp(http),
    transport,
    ...readStorage(values.storage ?? 'wal', values['postgres-url']),
    ...(join !== undefined && { join }),
  };
}

function readStorage(name: string, postgresUrl: string | undefined): Pick<Settings, 'storage' | 'postgresUrl'> {
  const storage = storageKinds.find((kind) => kind === name);
  if (storage === undefined) throw new TypeError(`--storage: "${name}" is not one of ${storageKinds.join(', ')}`);
  if ((storage === 'postgres') !== (postgresUrl !== undefined)) {
    throw new TypeError('--storage postgres and --postgres-url: give both or neither');
  }
  return { storage, ...(postgresUrl !== undefined && { postgresUrl }) };
}

function readHttp(address: string): Settings['http'] {
  const [, host, port] = /^(.+):(\d{1,5})$/.exec(address) ?? [];
  if (host === undefined || Number(port) > 65_535) {
    throw new TypeError(`--http: "${address}" is not host:port (ports 0 to 65535; 0: any free)`);
  }
  // Anybody who can reach this port can read and write everything.
  if (!loopbackHosts.includes(host)) {
    throw new TypeError(`--http: this example has no passwords, so it listens on ${loopbackHosts.join(', ')} only`);
  }
  return { host: host.replace(/[[\]]/g, ''), port: Number(port) };
}

/** Logs lines of JSON to stderr. Your own program would pass pino here. */
const say = (level: string) => (fields: object, message: string) =>
  console.error(JSON.stringify({ time: new Date(), level, message, ...fields }));
const log: Log = { debug: () => undefined, info: say('info'), warn: say('warn'), error: say('error') };

async function start(settings: Settings): Promise<void> {
  const { id, http, ...member } = settings;
  const store = new KeyValueStore();
  const secret = process.env['CLUSTER_SECRET'];
  const consensus = await openMember<Answer>({
    id,
    ...member,
    ...(secret !== undefined && { secret }),
    stateMachine: store,
    log,
  });
  // Called in the turn in which the member was opened, so that no event is missed.
  const { port } = await serve({
    consensus,
    store,
    execute: createExecute(consensus, store),
    http,
    onStopFailed: giveUp,
  });
  // With NODE_COMPILE_CACHE set, saves the compiled code now, because a killed member would leave none for its next
  // start.
  flushCompileCache();
  console.log(JSON.stringify({ id, http: `http://${http.host}:${port}`, pid: process.pid }));
}

function giveUp(thrown: unknown): void {
  const error = thrown instanceof Error ? thrown : TuttiError.from(thrown);
  console.error(error instanceof TypeError ? `${error.message}\nusage: ${usage}` : `${error.name}: ${error.message}`);
  process.exitCode = 1;
}

try {
  await start(readSettings());
} catch (error) {
  giveUp(error);
}
