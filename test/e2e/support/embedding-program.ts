// A user's program for install.long.test.ts: discovery, the admin API and the errors, from the installed package.
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createAdminApi, createDiscovery, createService, isRetryable, knownLeader, openMember } from 'tutti/consensus';
import type { Discovery, ErrorReason, TuttiError } from 'tutti/consensus';

const address = `127.0.0.1:${process.argv[2]}`;
const url = `http://${address}`;
// These two load their clients, and send nothing.
await createDiscovery({ type: 'consul', url, serviceName: 'kv' });
await createDiscovery({ type: 'api-server', url });
const discovery: Discovery = await createDiscovery({ type: 'static', nodes: address });

const dataDirectory = await mkdtemp(join(tmpdir(), 'embedding-'));
const stateMachine = { apply: (): number => 0 };
const member = await openMember({ id: 'a', founder: 'a', address, discovery, dataDirectory, stateMachine });
const admin = createAdminApi(createService(member, { apply: (command) => member.propose(command) }));
const server = createServer((request, response) => void admin.handle(request, response)).listen(0, '127.0.0.1');
await once(server, 'listening');
await knownLeader(member, 60_000);

const answer = await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}/consensus/nodes`);
const { total } = (await answer.json()) as { readonly total: number };
server.close();
server.closeAllConnections();
await member.close();
const error: unknown = await member.propose(new Uint8Array(1)).catch((thrown: unknown) => thrown);
const reason: ErrorReason | null = (error as TuttiError).reason;
console.log(JSON.stringify({ total, reason, isRetryable: isRetryable(error) }));
await rm(dataDirectory, { recursive: true });
