import { deferred } from '../../lib/async/deferred.ts';
import { monotonicMs } from '../../lib/clock.ts';
import { messageOf } from '../../lib/errors.ts';
import { invariant } from '../../lib/invariant.ts';
import { ownContainer } from '../../lib/process/container.ts';
import { intervalToJson } from '../measure/encoding/encoding.ts';
import { needsReflection } from '../plan/steps.ts';
import { RunSecrets } from '../secrets/run-secrets.ts';
import type { GetToken, TokenResult } from './auth/token-cache.ts';
import { mostConnections, shortageWarning } from './connection-needs.ts';
import { createEngine } from './create-engine.ts';
import type { HttpPlatform } from './http/client.ts';
import { checkSourceAddresses, growFileTable, localPorts, systemNetwork } from './http/network.ts';
import type { FromGenerator, ToGenerator } from './messages.ts';
import { loadProtocols } from './protocols/protocols.ts';
import { runHook } from './single-iteration.ts';
import type { SharedValues } from './run-context.ts';
import { openFirstConnections } from './spare-needs.ts';
import { warmUpNeeds } from './warm-up/needs.ts';
import { warmUpReaders } from './warm-up/readers.ts';
import { warmUpRequests } from './warm-up/requests.ts';
import type { CodeThread } from './code/code-thread.ts';

/** A target that does not accept connections delays the start by no more than this. */
const maxOpeningMs = 5_000;
/** The warm-up shares the processor with the handshakes, which get this much more time for each of its iterations. */
const warmUpIterationMs = 0.3;
/** A generator that is partly cold is better than a delayed run. The requests get the rest of the warm-up's time. */
const maxWarmingReadersMs = 1_400;
const reportOpeningEveryMs = 500;

type WarmUp = (...job: Parameters<typeof warmUpRequests>) => Promise<unknown>;
type Prepare = Extract<ToGenerator, { kind: 'prepare' }>;

interface Prepared extends ReturnType<typeof createEngine> {
  readonly job: Prepare;
  readonly platform: HttpPlatform;
  readonly code: CodeThread | undefined;
}

/** Controls an engine on behalf of the agent, which sends the messages of messages.ts. */
export class MessageHandler {
  readonly #send: (message: FromGenerator) => void;
  readonly #warmRequests: WarmUp;
  readonly #warmReaders: typeof warmUpReaders;
  /** The token requests that the node has not answered yet, by id. */
  readonly #tokenCallbacks = new Map<number, (result: TokenResult) => void>();
  #lastTokenId = 0;
  #prepared: Prepared | null = null;
  #values: SharedValues = [];
  /** Identifies the newest `prepare`. Earlier ones are no longer answered. */
  #preparation = 0;

  constructor(
    send: (message: FromGenerator) => void,
    warmRequests: WarmUp = warmUpRequests,
    warmReaders = warmUpReaders,
  ) {
    this.#send = send;
    this.#warmRequests = warmRequests;
    this.#warmReaders = warmReaders;
  }

  /** Throws if a message arrives out of order, which is always a bug in the agent. */
  receive(message: ToGenerator): void {
    if (message.kind === 'prepare') {
      void (needsReflection(message.plan) ? this.#reflect(message) : this.#prepare(message));
      return;
    }
    if (message.kind === 'token') {
      this.#tokenCallbacks.get(message.id)?.(message.result);
      return void this.#tokenCallbacks.delete(message.id);
    }
    const prepared = this.#prepared;
    invariant(prepared !== null, `"${message.kind}" arrived before the plan was prepared`);
    const { engine } = prepared;
    switch (message.kind) {
      case 'start':
        return engine.start(message.startMs, message.sentMs);
      case 'horizon':
        return engine.extendHorizon(message.horizonMs);
      case 'tables':
        return engine.setTables(message.tables);
      case 'drain':
        return engine.drain(message.atMs, message.deadlineMs, message.isStop);
      case 'blocks':
        return engine.receiveBlocks(message.pool, message.blocks, message.supply);
      case 'visits':
        return engine.receiveVisits(message.visits);
      case 'runHook':
        return void this.#runHook(message.hook, prepared);
      case 'values':
        this.#values = message.values;
        this.#prepared = { ...prepared, engine: prepared.setValues(message.values) };
        return;
      case 'confirm':
        return this.#send({ kind: 'confirmed' });
    }
  }

  /** Asks the node for a token, so that all its generators share it. */
  readonly #getToken: GetToken = (request, refused) =>
    new Promise((resolve) => {
      this.#tokenCallbacks.set(++this.#lastTokenId, resolve);
      this.#send({ kind: 'needToken', id: this.#lastTokenId, request, refused });
    });

  async #runHook(
    hook: 'setup' | 'teardown',
    { job: { plan, secrets, seed }, platform, code }: Prepared,
  ): Promise<void> {
    const inputs = { seed, secrets, code, values: this.#values, tokens: this.#getToken };
    const result = await runHook(plan, hook, inputs, platform).catch((error: unknown) => {
      const known = new RunSecrets(plan, secrets);
      known.share(this.#values);
      return { ok: false, message: known.mask.excerpt(messageOf(error)) } as const;
    });
    this.#send({ kind: 'hookResult', result });
  }

  async #reflect({
    plan,
    secrets,
    seed,
    sourceAddresses = [],
    allowMetadataAddresses = false,
  }: Prepare): Promise<void> {
    try {
      const { reflect } = await import('./protocols/grpc/reflection/reflect.ts');
      const platform = { network: systemNetwork(sourceAddresses), allowMetadataAddresses };
      this.#send({
        kind: 'reflected',
        protos: await reflect(plan, { seed, secrets, tokens: this.#getToken }, platform),
      });
    } catch (error) {
      this.#send({ kind: 'prepareFailed', step: 'gRPC reflection', message: messageOf(error) });
    }
  }

  async #prepare(message: Prepare): Promise<void> {
    const { plan, secrets, seed, share, nodes = 1, sourceAddresses = [], openWithinMs = 0 } = message;
    const network = systemNetwork(sourceAddresses);
    const platform = { network, allowMetadataAddresses: message.allowMetadataAddresses ?? false };
    const preparation = ++this.#preparation;
    let step = 'load the code';
    let code: CodeThread | undefined;
    let created: ReturnType<typeof createEngine>;
    try {
      if (plan.code !== undefined) code = await loadCode(message);
      step = 'compile the plan';
      created = createEngine(
        {
          plan,
          seed,
          digestKey: message.digestKey,
          share,
          code,
          ...(secrets !== undefined && { secrets }),
          tokens: this.#getToken,
          background: { warn: (text) => process.stderr.write(`${text}\n`) },
          modules: await loadProtocols(plan),
          onStock: (pool, report) => this.#send({ kind: 'stockReport', pool, report }),
          onVisits: (report) => this.#send({ kind: 'visitReport', report }),
          started: (lateMs) => this.#send({ kind: 'started', lateMs }),
          emit: (interval) => this.#send({ kind: 'cut', json: JSON.stringify(intervalToJson(interval)) }),
          ...(message.sampledRunId !== undefined && {
            samples: { runId: message.sampledRunId, emit: (batch) => this.#send({ kind: 'samples', batch }) },
          }),
        },
        platform,
      );
      growFileTable(Math.min(network.maxConnections / 2, mostConnections(plan, nodes, share.of)));
      step = 'check source addresses';
      await checkSourceAddresses(sourceAddresses);
      step = 'load certificates';
      created.client.loadCertificates();
      step = 'resolve host names';
      await created.client.prepare();
      step = 'get a token';
      await created.fetchTokens();
    } catch (error) {
      code?.close();
      if (preparation === this.#preparation) this.#send({ kind: 'prepareFailed', step, message: messageOf(error) });
      return;
    }
    const needs = warmUpNeeds(plan, share.of, nodes, ownContainer().memoryBytes);
    const { iterations } = needs;
    // The readers come before the connections, which a target may close if they are idle for a few seconds.
    const readersFromMs = monotonicMs();
    const readersUntilMs = readersFromMs + Math.min(maxWarmingReadersMs, openWithinMs / 2);
    const coldReaders = await this.#warmReaders(plan, needs, created.background, readersUntilMs).then(
      () => null,
      messageOf,
    );
    const requestsMs = readersFromMs + needs.withinMs - monotonicMs();
    const untilMs = monotonicMs() + Math.min(openWithinMs, maxOpeningMs + iterations * warmUpIterationMs);
    const reporting = setInterval(() => {
      this.#send({ kind: 'opening', connections: created.client.counts().connectionsOpened });
    }, reportOpeningEveryMs);
    const first = deferred<undefined>();
    const opening = openFirstConnections(created.client, plan, nodes * share.of, untilMs, () =>
      first.resolve(undefined),
    );
    // The first connection measures the distance to the target, so the warm-up runs beside all others but not beside it.
    await Promise.race([first.promise, opening]);
    const warming = this.#warmRequests(plan, iterations, opening, requestsMs).then(() => coldReaders, messageOf);
    await opening.finally(() => clearInterval(reporting));
    const cold = await warming;
    if (preparation !== this.#preparation) {
      code?.close();
      created.background?.close();
      return created.client.close();
    }
    this.#prepared = { ...created, job: message, platform, code };
    const warning = shortageWarning(plan, {
      nodes,
      generators: share.of,
      perGenerator: network.maxConnections,
      perMachine: localPorts() * Math.max(1, sourceAddresses.length),
    });
    this.#send({ kind: 'prepared', cold, ...(warning !== null && { warning }) });
  }
}

async function loadCode({ plan, secrets, allowCode = false }: Prepare): Promise<CodeThread> {
  return (await import('./code/code-thread.ts')).CodeThread.load(plan, {
    isAllowed: allowCode,
    secrets: new RunSecrets(plan, secrets),
    environment: process.env,
    print: (line) => process.stderr.write(`${line}\n`),
  });
}
