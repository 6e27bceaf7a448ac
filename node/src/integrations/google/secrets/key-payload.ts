import { createPrivateKey, X509Certificate } from 'node:crypto';
import { z } from 'zod';

/**
 * The content of one version of a node's secret: PEM texts in one JSON object, so that key and certificate always
 * belong together.
 */
const keyPayload = z.strictObject({
  certificate: z.string().min(1),
  key: z.string().min(1),
  /** All trusted authorities, one after the other. */
  ca: z.string().min(1),
});

export type KeyPayload = z.output<typeof keyPayload>;

/**
 * Parses a payload and checks that key and certificate belong together. If not, returns a description of the problem
 * that does not reveal the content.
 */
export function parseKeyPayload(text: string): KeyPayload | string {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return 'it is not JSON';
  }
  const parsed = keyPayload.safeParse(value);
  if (!parsed.success) return 'it is not an object with the strings certificate, key and ca';
  const { certificate, key, ca } = parsed.data;
  try {
    if (!new X509Certificate(certificate).checkPrivateKey(createPrivateKey(key)))
      return 'its key does not belong to its certificate';
    new X509Certificate(ca);
  } catch (error) {
    return `its PEM texts cannot be read (${(error as NodeJS.ErrnoException).code ?? String(error)})`;
  }
  return parsed.data;
}
