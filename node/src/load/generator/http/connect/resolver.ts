import { lookup } from 'node:dns';
import { isIP } from 'node:net';
import type { Plan } from '../../../plan/plan.ts';
import { Address, Addresses } from './addresses.ts';
import { httpLimits } from '../limits.ts';
import { isMetadataAddress, isMetadataName, MetadataAddressError } from './metadata-addresses.ts';
import type { Origin, Resolution } from '../origin.ts';

/** Looks up the addresses of a host. The preferred ones come first. */
export type Lookup = (host: string, callback: (error: Error | null, addresses: readonly string[]) => void) => void;

/** Uses getaddrinfo, like other programs on the machine, so that /etc/hosts counts. */
export const systemLookup: Lookup = (host, callback) => {
  lookup(host, { all: true }, (error, found) =>
    callback(error, error === null ? found.map(({ address }) => address) : []),
  );
};

/**
 * Resolves host names. getaddrinfo does not report how long a result is valid, so each name in use is looked up again
 * every 10 seconds, and sooner if an address refuses a connection. Load balancers publish their addresses for 60 seconds
 * or less, and a load test should follow them as its users do. Concurrent lookups of an origin share one query.
 *
 * Every address that is connected to comes from here, so this is also where metadata addresses are refused. With a
 * proxy, the addresses of an origin are those of the proxy.
 */
export class Resolver {
  readonly #lookup: Lookup;
  readonly #override: Plan['resolve'];
  readonly #nowMs: () => number;
  readonly #allowsMetadata: boolean;
  readonly #proxy: Origin | null;
  readonly #callbacks = new Map<Origin, (() => void)[]>();

  constructor(
    lookup: Lookup,
    override: Plan['resolve'],
    nowMs: () => number,
    allowsMetadata = false,
    proxy: Origin | null = null,
  ) {
    this.#proxy = proxy;
    this.#allowsMetadata = allowsMetadata;
    this.#lookup = lookup;
    this.#override = override;
    this.#nowMs = nowMs;
  }

  /** Returns the origin's address for `turn` (exchange.ts), or null if its name has to be looked up first. */
  known(origin: Origin, turn: number, nowMs: number): Address | null {
    const { addresses, refreshMs, expiresMs } = origin.resolution;
    if (addresses === null || nowMs >= expiresMs) return null;
    if (nowMs >= refreshMs && !this.#callbacks.has(origin)) this.#query(origin, () => undefined);
    return addresses.choose(turn, nowMs);
  }

  /**
   * Looks up the name, unless its address is known or the last lookup has just failed, and calls `callback` with the
   * address for `turn`, or with null and an error.
   */
  resolve(origin: Origin, turn: number, callback: (address: Address | null, error: Error | null) => void): void {
    const address = this.known(origin, turn, this.#nowMs());
    if (address !== null) return callback(address, null);
    const reply = (): void => {
      const { error, addresses } = origin.resolution;
      callback(error === null ? addresses!.choose(turn, this.#nowMs()) : null, error);
    };
    const { error, refreshMs } = origin.resolution;
    if (error !== null && this.#nowMs() < refreshMs) reply();
    else this.#query(origin, reply);
  }

  /**
   * Calls `callback` with another address after one has refused a connection, or with null if there is none. Looks up
   * the name again before it gives up.
   */
  replace(origin: Origin, refused: Address, turn: number, callback: (address: Address | null) => void): void {
    const nowMs = this.#nowMs();
    refused.refusedUntilMs = nowMs + httpLimits.refusedAddressMs;
    const { resolution } = origin;
    const soonestMs = resolution.lookedUpAtMs + httpLimits.lookupRetryMs;
    resolution.refreshMs = Math.min(resolution.refreshMs, soonestMs);
    const other = (): Address | null => origin.resolution.addresses!.chooseOther(turn, this.#nowMs());
    const known = other();
    if (known !== null || nowMs < soonestMs) callback(known);
    else this.#query(origin, () => callback(other()));
  }

  #query(origin: Origin, callback: () => void): void {
    const peer = this.#proxy ?? origin;
    const fixed = this.#fixedAddress(peer);
    const refusal = this.#refusalBehindProxy(origin) ?? (fixed && this.#refusal(peer, fixed.address));
    if (fixed !== null || refusal !== null) {
      const never = { refreshMs: Infinity, expiresMs: Infinity, lookedUpAtMs: Infinity };
      origin.resolution = { addresses: refusal === null ? new Addresses([fixed!]) : null, error: refusal, ...never };
      return callback();
    }
    const callbacks = this.#callbacks.get(origin);
    if (callbacks !== undefined) return void callbacks.push(callback);
    this.#callbacks.set(origin, [callback]);
    this.#lookup(peer.host, (error, found) => {
      // A name in a local network often has a link-local address as well as others, so drop only the refused addresses.
      const allowed = found.filter((address) => this.#refusal(peer, address) === null);
      const refused = allowed.length === 0 && found.length > 0 ? this.#refusal(peer, found[0]!) : null;
      const failure = error !== null && peer !== origin ? new Error(`cannot find the proxy: ${error.message}`) : error;
      origin.resolution = this.#resolution(origin, failure ?? refused, allowed);
      const waiting = this.#callbacks.get(origin)!;
      this.#callbacks.delete(origin);
      for (const each of waiting) each();
    });
  }

  #refusal({ host }: Origin, address: string): Error | null {
    return !this.#allowsMetadata && isMetadataAddress(address) ? new MetadataAddressError(host, address) : null;
  }

  #refusalBehindProxy(origin: Origin): Error | null {
    if (this.#proxy === null || this.#allowsMetadata) return null;
    const host = this.#fixedAddress(origin)?.address ?? origin.host;
    return isMetadataName(host) ? new MetadataAddressError(host, host) : this.#refusal(origin, host);
  }

  #fixedAddress(origin: Origin): Address | null {
    const override = this.#override;
    if (override?.host === origin.host) return new Address(override.address, override.port);
    return isIP(origin.host) === 0 ? null : new Address(origin.host, origin.port);
  }

  #resolution(origin: Origin, lookupError: Error | null, found: readonly string[]): Resolution {
    const nowMs = this.#nowMs();
    const last = origin.resolution;
    const { host, port } = this.#proxy ?? origin;
    const error = lookupError ?? (found.length === 0 ? new Error(`${host} has no address`) : null);
    if (error !== null) {
      const retryMs = nowMs + httpLimits.lookupRetryMs;
      return { ...last, error, refreshMs: retryMs, lookedUpAtMs: nowMs };
    }
    const known = new Map(last.addresses?.all.map((address) => [address.address, address]));
    return {
      addresses: new Addresses([...new Set(found)].map((address) => known.get(address) ?? new Address(address, port))),
      error,
      refreshMs: nowMs + httpLimits.lookupPeriodMs,
      expiresMs: nowMs + httpLimits.lookupValidMs,
      lookedUpAtMs: nowMs,
    };
  }
}
