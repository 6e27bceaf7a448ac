import type { ConsulAddress } from '../../integrations/consul/http.ts';
import { TuttiError } from '../../lib/errors.ts';
import type { Settings } from '../../settings/schema.ts';
import { tokenPattern } from '../../settings/token.ts';
import { readSettingFile } from '../../lib/text/read-text.ts';

const defaultAddress = '127.0.0.1:8500';
const defaultPort = '8500';

/**
 * Returns Consul's address and credentials, from tutti's settings and Consul's own variables. Throws SETTINGS_INVALID
 * with all their problems.
 */
export function consulAddress(settings: Settings): ConsulAddress {
  const problems: string[] = [];
  const collect = <Value>(read: () => Value): Value | null => {
    try {
      return read();
    } catch (thrown) {
      problems.push(TuttiError.from(thrown).message);
      return null;
    }
  };
  const url = collect(() => urlOf(settings));
  const token = collect(() => tokenOf(settings));
  const ca = collect(() => pem('CONSUL_CACERT', settings.consulCaCert));
  const cert = collect(() => pem('CONSUL_CLIENT_CERT', settings.consulClientCert));
  const key = collect(() => pem('CONSUL_CLIENT_KEY', settings.consulClientKey));
  const verify = collect(() => parseBoolean('CONSUL_HTTP_SSL_VERIFY', settings.consulSslVerify, true));
  if ((settings.consulClientCert === null) !== (settings.consulClientKey === null)) {
    problems.push('CONSUL_CLIENT_CERT, CONSUL_CLIENT_KEY: set both or neither');
  }
  if (url === null || verify === null || problems.length > 0) {
    throw new TuttiError('SETTINGS_INVALID', problems.join('\n'));
  }
  return { url, token, ca, cert, key, serverName: settings.consulTlsServerName, verify };
}

function urlOf({ consulAddress: ownAddress, consulHttpAddress, consulSsl }: Settings): URL {
  const [env, given] =
    ownAddress !== null ? ['CONSUL_ADDR', ownAddress] : ['CONSUL_HTTP_ADDR', consulHttpAddress ?? defaultAddress];
  const isSsl = parseBoolean('CONSUL_HTTP_SSL', consulSsl, false);
  if (given.startsWith('unix:')) throw new Error(`${env}: Unix sockets are not supported; use host:port`);
  const text = /^https?:\/\//.test(given) ? given : `${isSsl ? 'https' : 'http'}://${given}`;
  const url = URL.canParse(text) ? new URL(text) : null;
  if (url === null || url.username !== '' || url.search !== '' || url.hash !== '') {
    // The value is not quoted, because it may contain a password.
    throw new Error(`${env}: must be [http://|https://]host:port, without a user name`);
  }
  // As in Consul's own tools, an address without a scheme gets the default port.
  if (text !== given && url.port === '' && !given.endsWith(':80') && !given.endsWith(':443')) url.port = defaultPort;
  // CONSUL_HTTP_SSL=true asks for encryption, and plain HTTP would expose the token.
  if (isSsl && url.protocol === 'http:') throw new Error(`${env}: the address says http, but CONSUL_HTTP_SSL is true`);
  return url;
}

function tokenOf({ consulToken, consulTokenFile }: Settings): string | null {
  const token =
    consulTokenFile === null
      ? consulToken
      : readSettingFile('CONSUL_HTTP_TOKEN_FILE', consulTokenFile).toString().trim();
  if (token !== null && !tokenPattern.test(token)) {
    const env = consulTokenFile === null ? 'CONSUL_HTTP_TOKEN' : 'CONSUL_HTTP_TOKEN_FILE';
    throw new Error(`${env}: must be one line of visible ASCII characters`);
  }
  return token;
}

/** Accepts the same values as Go, and therefore as Consul. */
function parseBoolean(env: string, value: string | null, otherwise: boolean): boolean {
  if (value === null) return otherwise;
  if (/^(1|t|true)$/i.test(value)) return true;
  if (/^(0|f|false)$/i.test(value)) return false;
  throw new Error(`${env}: must be true or false, not '${value}'`);
}

function pem(env: string, file: string | null): string | null {
  if (file === null) return null;
  const text = readSettingFile(env, file).toString();
  if (!text.includes('-----BEGIN ')) throw new Error(`${env}: ${file} does not contain PEM data`);
  return text;
}
