import type { ConsulAddress } from '../../../integrations/consul/http.ts';
import {
  deregisterService,
  readService,
  registerService,
  type RegisteredService,
} from '../../../integrations/consul/services.ts';
import { type Backoff, backoffMs, sharedServiceBackoff } from '../../../lib/async/backoff.ts';
import type { RetryTiming } from '../../../lib/clock.ts';
import { TuttiError } from '../../../lib/errors.ts';
import type { Log } from '../../../lib/log.ts';
import { formatAddress } from '../../../lib/net/address.ts';
import { type Registrant, registrationOf, type RoleTag, serviceId } from './registration.ts';

/**
 * If the agent has lost its data, or removed this node while it was frozen, the node is registered again within this
 * time.
 */
const checkEveryMs = 5_000;
/** Short, so that the node is registered soon after Consul is available again. */
const pauses: Backoff = { ...sharedServiceBackoff, maxMs: 5_000 };
/** A stopping node waits no longer than this for Consul, whose health check then finds that the node is gone. */
const deregisterTimeoutMs = 2_000;

export interface RegistrarOptions extends RetryTiming {
  readonly consul: ConsulAddress;
  readonly node: Registrant;
  readonly log: Log;
}

/**
 * Keeps the node registered with Consul's agent under its current role, and retries after failures, until it is closed.
 */
export class Registrar {
  readonly #options: RegistrarOptions;
  readonly #id: string;
  #role: RoleTag | null = null;
  /** The role that the agent knows, or null if it may have lost the node. */
  #registered: RoleTag | null = null;
  #turn: Promise<void> | null = null;
  #failures = 0;
  #cancel: () => void = () => undefined;
  #isClosed = false;
  #wasRegistered = false;
  #isCheckFailing = false;
  /** Callers that wait until the agent knows the current role. */
  readonly #waiting = new Set<() => void>();

  constructor(options: RegistrarOptions) {
    this.#options = options;
    this.#id = serviceId(options.node);
  }

  /** Changes the role; the first call registers the node. */
  set(role: RoleTag): void {
    if (role === this.#role) return;
    this.#role = role;
    this.#begin();
  }

  /** Resolves with true once the agent knows the node's current role, or with false after `withinMs`. */
  known(withinMs: number): Promise<boolean> {
    if (this.#isKnown() || this.#isClosed) return Promise.resolve(this.#isKnown());
    const { clock } = this.#options;
    return new Promise((resolve) => {
      const end = (): void => {
        cancel();
        this.#waiting.delete(end);
        resolve(this.#isKnown());
      };
      const cancel = clock.at(clock.nowMs() + withinMs, end);
      this.#waiting.add(end);
    });
  }

  /** Deregisters the node. Never rejects. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#cancel();
    this.#release();
    // Wait for a registration that is still in progress. It could otherwise arrive after the deregistration.
    await this.#turn;
    // If this process never registered, the id may belong to a process on a copy of the data directory.
    if (!this.#wasRegistered) return;
    const { consul, log } = this.#options;
    try {
      await deregisterService(consul, this.#id, deregisterTimeoutMs);
    } catch (thrown) {
      const { code, message } = TuttiError.from(thrown);
      log.warn({ code }, `could not deregister from Consul: ${message}`);
    }
  }

  #isKnown(): boolean {
    return this.#role !== null && this.#registered === this.#role;
  }

  #release(): void {
    for (const end of [...this.#waiting]) end();
  }

  #begin(): void {
    if (this.#isClosed || this.#turn !== null) return;
    this.#cancel();
    this.#turn = this.#act().then((pauseMs) => {
      this.#turn = null;
      if (this.#isClosed) return;
      if (this.#isKnown()) this.#release();
      else if (this.#failures === 0) return this.#begin();
      const { clock } = this.#options;
      this.#cancel = clock.at(clock.nowMs() + pauseMs, () => this.#begin());
    });
  }

  /** Registers the node if necessary, and returns the pause before the next check. Never rejects. */
  async #act(): Promise<number> {
    const { consul, node, log, random } = this.#options;
    const role = this.#role ?? 'forming';
    try {
      if (this.#registered === role && !(await this.#isForgotten(role))) return checkEveryMs;
      this.#wasRegistered = true;
      await registerService(consul, registrationOf(node, role));
      if (this.#registered === null) log.info({ service: node.serviceName, id: this.#id }, 'registered with Consul');
      this.#registered = role;
      this.#failures = 0;
      return checkEveryMs;
    } catch (thrown) {
      this.#failures += 1;
      this.#registered = null;
      const { code, message } = TuttiError.from(thrown);
      if (this.#failures === 1) log.warn({ code }, `could not register with Consul; retrying: ${message}`);
      return backoffMs(this.#failures, random, pauses);
    }
  }

  async #isForgotten(role: RoleTag): Promise<boolean> {
    const { consul, node, log } = this.#options;
    const known = await readService(consul, this.#id);
    if (known !== null && isSame(known, node, role)) {
      this.#reportCheck(known.failure);
      return false;
    }
    log.warn(
      { id: this.#id },
      known === null
        ? 'Consul has lost this node; registering again'
        : 'Consul has an old entry of this node; replacing it',
    );
    this.#registered = null;
    return true;
  }

  /**
   * Logs once that the health check fails, which hides this node from the others. Only Consul can report that, because
   * the node still answers every request that reaches it.
   */
  #reportCheck(failure: string | null): void {
    const { node, log } = this.#options;
    if (failure !== null && !this.#isCheckFailing) {
      log.warn(
        { id: this.#id },
        `Consul's health check of this node is failing, so other nodes cannot find it: ${failure}. Consul's agent must be able to reach ` +
          (node.healthUrl === null ? formatAddress(node.host, node.port) : `${node.healthUrl} (CLUSTER_HEALTH_ADDR)`),
      );
    }
    this.#isCheckFailing = failure !== null;
  }
}

function isSame(known: RegisteredService, node: Registrant, role: RoleTag): boolean {
  const { tags, address, port } = registrationOf(node, role);
  return known.address === address && known.port === port && tags.every((tag) => known.tags.includes(tag));
}
