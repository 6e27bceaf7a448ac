import { hasRandomLetters } from '../../lib/text/words.ts';
import { hidden } from './known-values.ts';

// A redirect may put a token anywhere in its path, and no rule knows all tokens. So this keeps only what reads as words.

const maxSegments = 8;
const maxSegmentLength = 32;
/** Matches `login`, `Login`, `signIn`, `oauth2`, `v1` and `SSO`. */
const word = /^(?:[A-Z]?[a-z]{1,15}(?:[A-Z][a-z]{1,15}){0,2}|[A-Z]{1,4})\d?$/;
/** Random letters give themselves away by a run of consonants. */
const unspeakable = /[b-df-hj-np-tv-xz]{5}/i;
/** Matches the number of a status or a version, as in `503.html` and `v2.0`. */
const shortNumber = /^\d[\dx]{0,2}$/;

function readsAsWords(segment: string): boolean {
  if (segment.length > maxSegmentLength || unspeakable.test(segment) || hasRandomLetters(segment)) return false;
  const parts = segment.split(/[._-]/).filter((part) => part !== '');
  return parts.some((part) => word.test(part)) && parts.every((part) => word.test(part) || shortNumber.test(part));
}

/**
 * Returns a path without its query, in which `***` replaces each id, token and parameter: `/login/a8Xk2;sid=1?next=/`
 * becomes `/login/***`. The rest has only letters, digits and `/._-`.
 */
export function maskPath(path: string): string {
  const segments = path.split('?', 1)[0]!.split('/', maxSegments + 2);
  const shown = segments.map((segment, at) => {
    const [name = '', parameters] = segment.split(';', 2);
    if (at > maxSegments || (name !== '' && !readsAsWords(name))) return hidden;
    return parameters === undefined ? name : name + hidden;
  });
  return shown.join('/');
}

/** Like `maskPath`, but keeps what is too short for a token, and numbers, which help to find an order. */
export const withoutTokens = (path: string): string =>
  path.replace(/(?<=[/*])[^/;*]{8,}/g, (name) =>
    readsAsWords(name.replace(/%[\dA-F]{2}/g, 'e')) || /^\d+$/.test(name) ? name : hidden,
  );
