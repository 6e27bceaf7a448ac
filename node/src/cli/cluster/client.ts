import { type Clock, sleep, systemClock, waitUntil } from '../../lib/clock.ts';
import { type ErrorCode, TuttiError } from '../../lib/errors.ts';
import { type ApiCredentials, authorizationFor, refuseClearText } from '../../lib/net/bearer-token.ts';
import { sendRequest, type NodeRequest, pieceBytes } from './node-request.ts';

/** The pause before trying all nodes again. An election takes a few hundred milliseconds. */
const retryIntervalMs = 200;
/** A read takes longer only if the node hangs or is looking for a leader. */
const readTimeoutMs = 3_000;
/** Must exceed the five seconds that a new leader waits for missing members before it accepts a plan. */
const changeTimeoutMs = 6_000;
/** Every node gets at least this long, however little time is left: a healthy node on a slow network needs it. */
const leastTimeoutMs = 1_000;

/** What following and stopping a run need: requests to the nodes, and the time. */
export type RunClient = Pick<
  ClusterClient,
  'clock' | 'get' | 'post' | 'anyNode' | 'everyNode' | 'everyLiveNode' | 'poll'
>;

/**
 * Sends requests to the first of the given nodes that responds. If a node is unreachable, hangs, has no leader or is
 * not a tutti node, the client tries the next node, until `patienceMs` has passed and it has tried every node. A
 * request may therefore arrive twice, so it must be safe to repeat: a submission carries its Idempotency-Key, and a
 * stop names its run.
 */
export class ClusterClient {
  readonly clock: Clock;
  readonly #send: typeof sendRequest;
  readonly #authorization: Readonly<Record<string, string>>;
  readonly #trustsNetwork: boolean;
  readonly #patienceMs: number;
  readonly #ca: readonly string[] | null;
  /** In the order to try them: the node that responded most recently comes first, and nodes that hang come last. */
  #nodes: readonly string[];
  readonly #hung = new Set<string>();

  /** Throws SETTINGS_INVALID if the token would reach one of the nodes in clear text. */
  constructor(
    options: ApiCredentials & {
      readonly nodes: readonly string[];
      readonly patienceMs: number;
      /** PEM certificates of the only authorities to trust for https. If null, the defaults of Node.js apply. */
      readonly ca?: readonly string[] | null;
      readonly clock?: Clock;
      readonly send?: typeof sendRequest;
    },
  ) {
    this.clock = options.clock ?? systemClock;
    this.#send = options.send ?? sendRequest;
    this.#nodes = [...new Set(options.nodes)];
    this.#authorization = authorizationFor(this.#nodes, options);
    this.#trustsNetwork = options.trustsNetwork ?? false;
    this.#patienceMs = options.patienceMs;
    this.#ca = options.ca ?? null;
  }

  /** Throws SETTINGS_INVALID if this secret would reach one of the nodes in clear text. */
  refuseClearText(secret: string): void {
    refuseClearText(secret, this.#nodes, this.#trustsNetwork);
  }

  get<Body extends object>(path: string): Promise<Body> {
    return this.#request<Body>({ method: 'GET', path, headers: {}, body: null });
  }

  /**
   * `timeoutMs` is the longest time that one node may be silent. `neededMs` is the time that a healthy node may need; each
   * node gets at least that long, even if this leaves less time for the other nodes.
   */
  post<Body extends object>(
    path: string,
    headers: Record<string, string>,
    body: string | Buffer | null,
    { timeoutMs = changeTimeoutMs, neededMs = 0 } = {},
  ): Promise<Body> {
    return this.#request<Body>({ method: 'POST', path, headers, body }, timeoutMs, neededMs);
  }

  /** Sends a GET request to every node at once and returns the responses that arrive in time. */
  async everyNode<Body extends object>(
    path: string,
    timeoutMs: number,
    cancelled?: AbortSignal,
  ): Promise<readonly Body[]> {
    const request = { method: 'GET', path, headers: this.#authorization, body: null } as const;
    const connection = { ca: this.#ca, cancelled };
    const answers = await Promise.allSettled(
      this.#nodes.map((node) => this.#send(node, request, timeoutMs, connection)),
    );
    return answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value as Body] : []));
  }

  /** Like `everyNode`, for a response that may take long. Leaves out the nodes that are silent for `probeMs`. */
  async everyLiveNode<Body extends object>(
    path: string,
    timeoutMs: number,
    probeMs = readTimeoutMs,
  ): Promise<readonly Body[]> {
    const get = (node: string, route: string, withinMs: number): Promise<object> =>
      this.#send(node, { method: 'GET', path: route, headers: this.#authorization, body: null }, withinMs, {
        ca: this.#ca,
      });
    const answers = await Promise.allSettled(
      this.#nodes.map((node) => get(node, '/health', probeMs).then(() => get(node, path, timeoutMs))),
    );
    return answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value as Body] : []));
  }

  /**
   * Sends a request to every node at once, so that a node that hangs delays nothing. Resolves with the first successful
   * response, or with null if there is none; `get` or `post` can then retry, and say why.
   */
  async anyNode<Body extends object>(request: NodeRequest): Promise<Body | null> {
    const authorized = { ...request, headers: { ...request.headers, ...this.#authorization } };
    const done = new AbortController();
    const answers = this.#nodes.map(async (node) => {
      const answer = await this.#send(node, authorized, readTimeoutMs, { ca: this.#ca, cancelled: done.signal });
      this.#answered(node);
      return answer as Body;
    });
    const first = await Promise.any(answers).catch(() => null);
    done.abort();
    return first;
  }

  /** Yields the result of `everyNode` again and again, with a pause of `intervalMs`, until `signal` is aborted. */
  async *poll<Body extends object>(
    path: string,
    times: Record<'timeoutMs' | 'intervalMs', number>,
    signal: AbortSignal,
  ): AsyncGenerator<readonly Body[]> {
    for (;;) {
      const bodies = await this.everyNode<Body>(path, times.timeoutMs, signal);
      if (signal.aborted) return;
      yield bodies;
      if (!(await waitUntil(this.clock, this.clock.nowMs() + times.intervalMs, signal))) return;
    }
  }

  async #request<Body extends object>(
    request: NodeRequest,
    postTimeoutMs = changeTimeoutMs,
    neededMs = 0,
  ): Promise<Body> {
    const authorized = { ...request, headers: { ...request.headers, ...this.#authorization } };
    let givingUpAt = this.clock.nowMs() + this.#patienceMs;
    const failures = new Map<string, TuttiError>();
    for (;;) {
      for (const node of this.#nodes) {
        const leftMs = givingUpAt - this.clock.nowMs();
        if (failures.has(node) && leftMs <= 0) throw await this.#givingUp(authorized, failures);
        // The nodes that have not been tried yet share the time that is left.
        const share = Math.max(leftMs / Math.max(1, this.#nodes.length - failures.size), Math.min(neededMs, leftMs));
        // Starting a large upload again costs more than waiting through a pause.
        const leastMs = (request.body?.length ?? 0) > pieceBytes ? postTimeoutMs : leastTimeoutMs;
        const longestMs = authorized.method === 'GET' ? readTimeoutMs : postTimeoutMs;
        const timeoutMs = Math.round(Math.max(leastMs, Math.min(longestMs, share)));
        const dueAt = this.clock.nowMs() + timeoutMs;
        try {
          // `sendRequest` has checked that this is a tutti node's response for this path; the caller knows its type.
          const answer = (await this.#send(node, authorized, timeoutMs, { ca: this.#ca })) as Body;
          this.#answered(node);
          return answer;
        } catch (thrown) {
          const error = TuttiError.from(thrown);
          if (!worthAnotherNode.has(error.code)) throw error;
          // The time in which a first attempt made progress does not use up the patience.
          if (!failures.has(node)) givingUpAt += Math.max(0, this.clock.nowMs() - dueAt);
          failures.set(node, error);
          this.#failed(node, error.code === 'TIMEOUT');
        }
      }
      await sleep(this.clock, Math.max(0, Math.min(retryIntervalMs, givingUpAt - this.clock.nowMs())));
    }
  }

  #answered(node: string): void {
    this.#hung.delete(node);
    this.#nodes = [node, ...this.#nodes.filter((other) => other !== node)];
  }

  #failed(node: string, hangs: boolean): void {
    if (hangs) this.#hung.add(node);
    else this.#hung.delete(node);
    const others = this.#nodes.filter((other) => other !== node);
    const isHung = (other: string): boolean => this.#hung.has(other);
    const ready = others.filter((other) => !isHung(other));
    this.#nodes = hangs ? [...others, node] : [...ready, node, ...others.filter(isHung)];
  }

  async #givingUp({ method, path }: NodeRequest, failures: ReadonlyMap<string, TuttiError>): Promise<TuttiError> {
    const tried = await Promise.all(
      [...failures].map(async ([node, error]) => `  ${node}: ${error.message}${await this.#whyNoAnswer(node, error)}`),
    );
    const isUnknown = [...failures.values()].some(({ code }) => mayHaveHappened.has(code));
    return new TuttiError(
      method === 'POST' && isUnknown ? 'OUTCOME_UNKNOWN' : 'NO_LEADER',
      `no node could answer ${method} ${path.split('?')[0]}:\n${tried.join('\n')}\n` +
        'Give reachable nodes with --node URL[,URL...] or TUTTI_NODES.',
    );
  }

  /**
   * Returns what to add to the message about a timeout. A node that is looking for a leader, or waits for something else,
   * still reports its own health at once. A node that hangs does not.
   */
  async #whyNoAnswer(node: string, error: TuttiError): Promise<string> {
    if (error.code !== 'TIMEOUT') return '';
    const request = { method: 'GET', path: '/health/cluster', headers: this.#authorization, body: null } as const;
    try {
      const { leader_id: leader, problems = [] } = (await this.#send(node, request, leastTimeoutMs, {
        ca: this.#ca,
      })) as {
        readonly leader_id?: string | null;
        readonly problems?: readonly { readonly address: string; readonly reason: string }[];
      };
      if (leader === null) return '; the node has no leader';
      // The node has a leader, so report its other problems, such as a plan source that hangs.
      return problems.map(({ address, reason }) => `; ${address}: ${reason}`).join('');
    } catch (thrown) {
      return TuttiError.from(thrown).code === 'TIMEOUT' ? '; the node hangs' : '';
    }
  }
}

const worthAnotherNode: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'PEER_UNREACHABLE',
  'NO_LEADER',
  'NOT_LEADER',
  'SHUTTING_DOWN',
  'TIMEOUT',
  'OUTCOME_UNKNOWN',
]);
const mayHaveHappened: ReadonlySet<ErrorCode> = new Set<ErrorCode>(['TIMEOUT', 'OUTCOME_UNKNOWN']);
