import type { Plan } from '../../plan/plan.ts';
import type { ProtocolParts } from './protocol-parts.ts';
import { RequestProtocol } from './request/request-protocol.ts';
import { type Protocol, type Protocols, protocolKeyOf } from '../scenario/step-protocol.ts';

export type { ProtocolParts, TranscriptEntry } from './protocol-parts.ts';

interface ProtocolModule {
  createProtocol(parts: ProtocolParts): Protocol;
}

/** The code for the kinds of step in a plan, other than requests. */
export type ProtocolModules = ReadonlyMap<string, ProtocolModule>;

const loadMessages = (): Promise<ProtocolModule> => import('./conversation/message-protocol.ts');

/** Keys with the same module share one protocol. */
const loaders: Readonly<Record<Exclude<ReturnType<typeof protocolKeyOf>, 'request'>, () => Promise<ProtocolModule>>> = {
  send: loadMessages,
  receive: loadMessages,
  openStream: () => import('./stream/open-stream.ts'),
  call: () => import('./call/call-protocol.ts'),
  grpc: () => import('./grpc/grpc-protocol.ts'),
  websocket: () => import('./websocket/websocket-protocol.ts'),
};

/** Loads the code that the steps of a plan need, and nothing else. */
export async function loadProtocols({ scenarios, code }: Plan): Promise<ProtocolModules> {
  const kinds = new Set<string>(scenarios.flatMap(({ steps }) => steps.map(protocolKeyOf)));
  if (code !== undefined) kinds.add('call');
  const modules = new Map<string, ProtocolModule>();
  for (const [kind, load] of Object.entries(loaders)) if (kinds.has(kind)) modules.set(kind, await load());
  return modules;
}

export function createProtocols(
  given: Pick<ProtocolParts, 'plan' | 'client'> & Partial<ProtocolParts>,
  modules: ProtocolModules = new Map(),
): Protocols {
  const conversations = {
    open: new Set<{ abandon(): void }>(),
    inboxTotals: { bytes: 0, inboxes: 0 },
    keepsMessages: modules.has('receive'),
  };
  const parts = { platform: {}, examples: null, transcript: null, conversations, ...given };
  const created = new Map([...new Set(modules.values())].map((module) => [module, module.createProtocol(parts)]));
  return {
    request: new RequestProtocol(parts.plan, parts.client, parts.examples, parts.transcript),
    ...Object.fromEntries([...modules].map(([kind, module]) => [kind, created.get(module)])),
  };
}
