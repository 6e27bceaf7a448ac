import { maxBodyLength } from '../examples.ts';
import { jsonWebToken } from './mask-assertion.ts';
import { hidden } from './mask-values.ts';
import { credentialField, SecretMask } from './secret-mask.ts';

/** How much of a text is masked. It is far more than is shown, so that no credential is cut before it is recognized. */
export const maskedLength = 4_096;

/** In a response, `code` mostly tells what went wrong. */
const responseField = new RegExp(`^(?!code$).*?(?:${credentialField.source})`, 'i');
const afterScheme = /(?<=\b(?:Basic|Bearer) )(?=[\w.~+/=-]*[\d=])[\w.~+/=-]{8,}/g;
const userOfUrl = /(?<=:\/\/)[^\s/@]+(?=@)/g;

/**
 * Returns the start of a response's body on one line. It hides what looks like a credential, and the credentials of the
 * request, which error pages often repeat. `request` has header lines, and other texts such as the path and the body.
 */
export function maskBody(
  body: string,
  request: { readonly headers: readonly string[]; readonly texts: readonly string[] },
): string {
  const mask = new SecretMask();
  for (const line of request.headers) mask.header(line);
  for (const text of request.texts) mask.text(text);
  const known = body.replace(jsonWebToken, hidden).replace(afterScheme, hidden).replace(userOfUrl, hidden);
  const line = mask.text(known, responseField).replace(/\s+/g, ' ').trim();
  return (line.length > maxBodyLength ? `${line.slice(0, maxBodyLength - 1)}…` : line).toWellFormed();
}
