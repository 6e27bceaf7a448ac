import { createPrivateKey, X509Certificate } from 'node:crypto';
import { createSecureContext, type SecureContextOptions } from 'node:tls';
import { TuttiError } from '../../../lib/errors.ts';
import type { TlsIdentity } from '../options.ts';
import { type CertificateNames, namesInCertificate } from './certificate-names.ts';
import { mutualTls } from './mutual-tls.ts';

/**
 * For each PEM text, the setting that it comes from and, as `holder`, the file or object that contains it. Messages
 * name both.
 */
export type KeySources = Readonly<Record<'cert' | 'key' | 'ca', { readonly setting: string; readonly holder: string }>>;

/** A node's checked keys, with the expiry and the names from its certificate. */
export interface NodeKeys {
  readonly identity: TlsIdentity;
  /** When the certificate expires, in Unix milliseconds. */
  readonly validToMs: number;
  /** The number of trusted authorities. */
  readonly authorities: number;
  readonly names: CertificateNames;
}

/**
 * Parses the three PEM texts and checks that they belong together. Throws SETTINGS_INVALID. Without this check, TLS
 * itself would fail later with a less helpful error, or, for an invalid authority, silently reject every connection.
 */
export function parseKeys(identity: TlsIdentity, sources: KeySources): NodeKeys {
  const certificate = parseKeyPair(identity, sources);
  const authorities = parsePem(sources.ca, 'certificate', () => certificatesIn(identity.ca));
  checkUsable(mutualTls(identity), sources);
  return {
    identity,
    validToMs: Date.parse(certificate.validTo),
    authorities: authorities.length,
    names: namesInCertificate(certificate),
  };
}

/** Parses a certificate and its private key. Throws SETTINGS_INVALID if they do not belong together. */
export function parseKeyPair(
  { cert, key }: Pick<TlsIdentity, 'cert' | 'key'>,
  sources: Pick<KeySources, 'cert' | 'key'>,
): X509Certificate {
  const certificate = parsePem(sources.cert, 'certificate', () => new X509Certificate(cert));
  const privateKey = parsePem(sources.key, 'private key', () => createPrivateKey(key));
  if (certificate.checkPrivateKey(privateKey)) return certificate;
  const problem = `the key does not belong to the certificate in ${sources.cert.setting}`;
  throw new TuttiError(
    'SETTINGS_INVALID',
    `${sources.key.setting}: ${problem}; set a key and the certificate issued for it`,
  );
}

/** Returns the log message for renewed keys that cannot be used. */
export function rejectedKeysMessage({ message }: TuttiError): string {
  return `cannot use the renewed keys; keeping the previous ones: ${message}`;
}

/** Lets OpenSSL check the keys, since it rejects those that are too weak. Throws SETTINGS_INVALID. */
export function checkUsable(options: SecureContextOptions, sources: Partial<KeySources>): void {
  try {
    createSecureContext(options);
  } catch (error) {
    const settings = Object.values(sources).map(({ setting }) => setting);
    const message = `${settings.join(', ')}: OpenSSL rejects the keys: ${(error as Error).message}`;
    throw new TuttiError('SETTINGS_INVALID', message, { cause: error });
  }
}

/** Returns all certificates in a PEM text. There are several while one authority replaces another. */
function certificatesIn(pem: string | Buffer): readonly X509Certificate[] {
  const blocks = pem.toString().match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g);
  return (blocks ?? ['']).map((block) => new X509Certificate(block));
}

function parsePem<Parsed>({ setting, holder }: KeySources['cert'], what: string, parse: () => Parsed): Parsed {
  try {
    return parse();
  } catch (error) {
    const code = (error as NodeJS.ErrnoException).code ?? String(error);
    const message = `${setting}: ${holder} does not contain a readable PEM ${what} (${code})`;
    throw new TuttiError('SETTINGS_INVALID', message, { cause: error });
  }
}
