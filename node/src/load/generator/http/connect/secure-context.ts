import { existsSync, readFileSync } from 'node:fs';
import * as tls from 'node:tls';
import { messageOf } from '../../../../lib/errors.ts';

type Environment = Readonly<Record<string, string | undefined>>;

/** Where Debian, Fedora, openSUSE, and Alpine or BSD keep the machine's certificate authorities. */
const bundles = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/ssl/cert.pem',
];

/**
 * Creates the TLS settings of the connections to targets. They trust the authorities of Node.js, of this machine, and
 * of SSL_CERT_FILE and NODE_EXTRA_CA_CERTS, and present the client certificate in CLIENT_CERT_PATH. Throws an error
 * that names the variable if that certificate cannot be used.
 */
export function createTargetContext(environment: Environment, skipVerify: boolean): tls.SecureContext {
  const client = clientCertificate(environment);
  const ca = skipVerify
    ? undefined
    : distinctCertificates([...tls.rootCertificates, ...machineAuthorities(environment)]);
  try {
    return tls.createSecureContext({ ...client, ...(ca === undefined ? {} : { ca }) });
  } catch (error) {
    if (client === null) throw error;
    throw new Error(`CLIENT_CERT_PATH, CLIENT_KEY_PATH: ${messageOf(error)}`, { cause: error });
  }
}

/** Most authorities are in several bundles, with different line lengths. Parsing each copy would delay the start. */
function distinctCertificates(bundleTexts: readonly string[]): string[] {
  const certificates = bundleTexts.flatMap(
    (text) => text.match(/-----BEGIN [^-]+-----[^-]+-----END [^-]+-----/g) ?? [],
  );
  return [...new Map(certificates.map((pem) => [pem.replaceAll('\n', ''), pem])).values()];
}

function machineAuthorities(environment: Environment): readonly string[] {
  // Missing in Node.js before 22.15.
  const getAuthorities = tls.getCACertificates as typeof tls.getCACertificates | undefined;
  const bundle = getAuthorities === undefined ? bundles.find((file) => existsSync(file)) : undefined;
  const read = (name: string): readonly string[] => {
    const file = environment[name] ?? '';
    try {
      return file === '' ? [] : [readFileSync(file, 'utf8')];
    } catch (error) {
      // The file may not matter for this run. If it does, the reason of the failed handshake says so.
      process.emitWarning(`${name} is ignored: ${messageOf(error)}`);
      return [];
    }
  };
  return [
    ...(getAuthorities?.('system') ?? []),
    ...(bundle === undefined ? [] : [readFileSync(bundle, 'utf8')]),
    ...read('SSL_CERT_FILE'),
    ...read('NODE_EXTRA_CA_CERTS'),
  ];
}

function clientCertificate(environment: Environment): { readonly cert: Buffer; readonly key: Buffer } | null {
  const [cert = '', key = ''] = [environment['CLIENT_CERT_PATH'], environment['CLIENT_KEY_PATH']];
  if (cert === '' && key === '') return null;
  if (cert === '' || key === '') throw new Error('CLIENT_CERT_PATH, CLIENT_KEY_PATH: set both or neither');
  const read = (name: string, file: string): Buffer => {
    try {
      return readFileSync(file);
    } catch (error) {
      throw new Error(`${name}: ${messageOf(error)}`, { cause: error });
    }
  };
  return { cert: read('CLIENT_CERT_PATH', cert), key: read('CLIENT_KEY_PATH', key) };
}
