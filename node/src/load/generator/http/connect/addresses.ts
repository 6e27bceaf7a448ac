import { isIP } from 'node:net';
import { UsualTime } from '../../usual-time.ts';

/** Enough to even out quick and slow steps, and few enough to forget a stall soon. */
const latestResponses = 64;

/** What the HTTP/1.1 connections to an address have done so far. */
export interface AddressUse {
  sent: number;
  /** The requests that left their connection free for another, and how long they had occupied it in all. */
  freed: number;
  busyMs: number;
  /** The signs that the target is short of connections: it refused one, closed it early or left it waiting. */
  rejected: number;
}

/** One address of an origin. It stays the same object as long as the name has the address. */
export class Address {
  readonly address: string;
  readonly port: number;
  /** Until then, other addresses are preferred, because this one has refused a connection. */
  refusedUntilMs = 0;
  /** The number of open connections. */
  connections = 0;
  /** The number of connections that are being opened. */
  opening = 0;
  /** The number of connections whose latest response has failed its step, and of those that rest (pool/rests.ts). */
  failing = 0;
  resting = 0;
  readonly usualTime = new UsualTime(latestResponses);
  /** When the latest connection was established. */
  acceptedAtMs = -Infinity;
  readonly use: AddressUse = { sent: 0, freed: 0, busyMs: 0, rejected: 0 };

  constructor(address: string, port: number) {
    this.address = address;
    this.port = port;
  }
}

/**
 * The addresses of an origin, used in turn. Addresses of the family that the system prefers come first. The others are
 * only used while these refuse connections, because many machines have IPv6 addresses but no IPv6 route to the
 * Internet.
 */
export class Addresses {
  /** How many addresses are in the rotation. */
  readonly inUse: number;
  readonly #families: readonly (readonly Address[])[];

  /** `addresses` must not be empty. The preferred ones come first. */
  constructor(addresses: readonly Address[]) {
    const preferred = isIP(addresses[0]!.address);
    // Every lookup may return another order, so sort them to keep each user on the same address.
    const sorted = addresses.toSorted((a, b) => (a.address < b.address ? -1 : 1));
    this.#families = [
      sorted.filter(({ address }) => isIP(address) === preferred),
      sorted.filter(({ address }) => isIP(address) !== preferred),
    ];
    this.inUse = this.#families[0]!.length;
  }

  get all(): readonly Address[] {
    return this.#families.flat();
  }

  /** Returns the address for `turn` (exchange.ts), or another address if that one has refused a connection. */
  choose(turn: number, nowMs: number): Address {
    const [preferred] = this.#families;
    const address = preferred![turn % preferred!.length]!;
    return address.refusedUntilMs <= nowMs ? address : (this.chooseOther(turn, nowMs) ?? address);
  }

  /** Like `choose`, but returns null if all addresses have refused a connection. */
  chooseOther(turn: number, nowMs: number): Address | null {
    for (const family of this.#families) {
      for (let at = 0; at < family.length; at++) {
        const address = family[(turn + at) % family.length]!;
        if (address.refusedUntilMs <= nowMs) return address;
      }
    }
    return null;
  }
}
