import { createHash } from 'node:crypto';
import { getOrAdd } from '../../../lib/collections.ts';
import { changesSomething, type Place, type Request, valuesOf } from '../../http/request.ts';
import type { Commented } from '../../plan/draft-plan.ts';
import { looksRandom, type Names, spaced, wordsOf } from '../../text/names.ts';
import { placeholder, randomText } from '../../text/templates.ts';
import { meaningOf } from '../../values/id-names.ts';
import { isSecret } from '../../values/secrets.ts';

const uuid = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i;
/** Values with these names are new for each request or visit, whatever they look like. */
const generatedName =
  /(?:request|correlation|trace|transaction|operation|mutation|msg|message|tab|window|connection) id$|idempotency|^(?:t|cb|rand(?:om)?|nocache|cachebust(?:er)?|code verifier)$/;
/** These names sound like secrets, but a page makes such values up to tell its visits apart. */
const visitName = /\bsession(?: (?:id|hash|uuid))?$/;
/** Values with these names belong to the site's configuration, so they are fixed even if no response has them. */
const configuredName =
  /\b(?:client|tenant|app|application|project|org|organization|account|site|build|release|sha256|doc|query) (?:id|hash|key)$/;

/** How far a timestamp in a request may be from the start of the request and still mean "now". */
const [maxEarlierMs, maxLaterMs] = [60_000, 5_000];
const halfHourMs = 1_800_000;

/** Regenerates the values that the browser generated: ids, times, and a sign-on's `state`, nonce and PKCE pair. */
export class GeneratedValues {
  /** The variables that each iteration sets. */
  readonly variables = new Map<string, Commented<string>>();
  readonly #names: Names;
  readonly #byValue = new Map<string, string>();
  /** The verifiers of PKCE that the recording sends, by their challenge. */
  readonly #verifiers = new Map<string, string>();
  /** For each value, the first request that sends it to change something. */
  readonly #writes = new Map<string, readonly [Place, Request]>();
  /** For each value, the number of requests that send it. */
  readonly #counts = new Map<string, number>();

  constructor(requests: readonly Request[], names: Names) {
    this.#names = names;
    for (const request of requests) {
      const values = valuesOf(request);
      for (const [value, place] of changesSomething(request) ? values : [])
        getOrAdd(this.#writes, value, () => [place, request] as const);
      for (const value of new Set(values.map(([each]) => each)))
        this.#counts.set(value, (this.#counts.get(value) ?? 0) + 1);
      for (const [value, { name }] of values)
        if (wordsOf(name).at(-1) === 'verifier')
          this.#verifiers.set(createHash('sha256').update(value).digest('base64url'), value);
    }
  }

  writeOf(value: string): readonly [Place, Request] | undefined {
    return this.#writes.get(value);
  }

  /** Returns the template of a value that already has a variable, or of a PKCE challenge, or else null. */
  known(value: string): string | null {
    const verifier = this.#verifiers.get(value);
    if (verifier !== undefined)
      return placeholder(`base64Url(sha256(${this.#variable(verifier, 'code verifier', shapeOf(verifier))}))`);
    return this.#byValue.has(value) ? placeholder(this.#byValue.get(value)!) : null;
  }

  /**
   * Returns the template for a time near the start of the request, or null. An offset of whole half hours is kept,
   * because it is a time zone or a range such as "the last six hours".
   */
  time(value: string, place: Place, startedMs: number): string | null {
    const [, fraction = '', zone = ''] =
      /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:?\d\d)?$/.exec(value) ?? [];
    const unit = /^\d{13}$/.test(value) ? 1 : /^\d{10}$/.test(value) ? 1000 : null;
    const isDate =
      /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d/.test(value) && value.length === 19 + fraction.length + zone.length;
    if (unit === null && !isDate) return null;
    const distanceMs =
      (unit === null ? Date.parse(`${value.slice(0, 10)}T${value.slice(11, 19)}Z`) : Number(value) * unit) - startedMs;
    const offsetMs = Math.round(distanceMs / halfHourMs) * halfHourMs;
    const earlierMs = offsetMs - distanceMs;
    const isNear = earlierMs <= (offsetMs === 0 ? maxEarlierMs : maxLaterMs) && earlierMs >= -maxLaterMs;
    if (!isNear || Math.abs(offsetMs) > 400 * 48 * halfHourMs) return null;
    const ms = offsetMs === 0 ? 'timestamp' : `timestamp ${offsetMs < 0 ? '-' : '+'} ${Math.abs(offsetMs)}`;
    if (unit === null) {
      const pattern = `YYYY-MM-DD${value[10]!}HH:mm:ss${fraction && '.SSS'}${zone}`;
      return placeholder(`formatDate(${ms}, '${pattern === 'YYYY-MM-DDTHH:mm:ss.SSSZ' ? 'iso' : pattern}')`);
    }
    const number = unit === 1 ? ms : offsetMs === 0 ? 'timestamp / 1000' : `(${ms}) / 1000`;
    // A timestamp that serves as an id gets random digits, because two users may start in the same millisecond.
    if (meaningOf(place.name, '', place.in === 'path').role === 'id' && unit === 1 && place.name.length > 1)
      return placeholder(this.#variable(value, place.name, placeholder(`timestamp * 1000 + randomInt(0, 999)`)));
    return placeholder(number);
  }

  /** Returns the template that generates a new random value of the same shape. */
  make(value: string, { name }: Place): string {
    const template = shapeOf(value);
    const isUsedOnce = this.#counts.get(value) === 1 && ![...this.#verifiers.values()].includes(value);
    return isUsedOnce ? template : placeholder(this.#variable(value, name, template));
  }

  #variable(value: string, name: string, template: string): string {
    return getOrAdd(this.#byValue, value, () => {
      const variable = this.#names.variable(/^(?:uu)?id$|^$/i.test(name) ? 'new id' : name);
      this.variables.set(variable, { value: template, comment: 'generated by the browser in the recording' });
      return variable;
    });
  }
}

/** Returns whether a value has the shape of an id that a browser generates. */
export const couldBeGenerated = (value: string, { name }: Place): boolean =>
  uuid.test(value) ||
  (/^[\w-]{8,128}$/.test(value) &&
    (visitName.test(spaced(name)) || (looksRandom(value) && !/^[a-z_-]+\d*$|^[\d-]+$/i.test(value))));

/**
 * Guesses whether the browser generated a value that no response contains. `hasAllBodies` says that the recording has
 * the bodies of all earlier responses, so the value cannot have come from one of them.
 */
export function isProbablyGenerated(value: string, place: Place, request: Request, hasAllBodies: boolean): boolean {
  const name = spaced(place.name);
  if (startsSignOn(request) && /^(?:state|nonce|code challenge)$/.test(name)) return true;
  if (generatedName.test(name) || place.name === '_') return true;
  const isOfOauth = valuesOf(request).some(([, each]) => each.name === 'grant_type');
  if (place.in === 'header' || (configuredName.test(name) && (isOfOauth || !hasAllBodies))) return false;
  const isOwnId = /^(?:uu)?id$/.test(name) && request.method === 'POST';
  if (isSecret(place.name, value)) return visitName.test(name) && hasAllBodies;
  // The URL of a request that only reads may have been typed or bookmarked.
  if (!changesSomething(request) || !(hasAllBodies || isOwnId)) return false;
  if (place.in === 'path') return request.method === 'PUT' && uuid.test(value) && request.path.endsWith(value);
  // A person types a voucher's code in capitals, and a script computes a hash from other values.
  return (
    uuid.test(value) ||
    isOwnId ||
    (/[a-z]/.test(value) && !/^[\da-f]{32,}$/.test(value) && !/code|coupon|voucher|mail|user|login|name/.test(name))
  );
}

/** Returns whether a request asks an OAuth 2.0 or OpenID Connect provider for a login. */
export const startsSignOn = (request: Request): boolean =>
  ['response_type', 'client_id'].every((wanted) => valuesOf(request).some(([, { name }]) => name === wanted));

/** Returns a template for values of the same kind and length. */
function shapeOf(value: string): string {
  if (uuid.test(value)) return placeholder('uuid');
  if (/^[\da-f]+$/.test(value)) return randomText(value.length, '0123456789abcdef');
  if (/^[\da-z]+$/.test(value)) return randomText(value.length, '0123456789abcdefghijklmnopqrstuvwxyz');
  return placeholder(`randomString(${value.length})`);
}
