import type { Command } from 'commander';
import { TuttiError } from '../../lib/errors.ts';
import type { ApiCredentials } from '../../lib/net/bearer-token.ts';
import { tokenPatternMessage, tokenPattern } from '../../settings/token.ts';
import type { OutputFlags } from '../output.ts';
import { ClusterClient } from './client.ts';
import { readSettingFile } from '../../lib/text/read-text.ts';

const defaultNode = 'http://127.0.0.1:8080';

const defaultPatienceSeconds = 10;

export interface CredentialOptions {
  readonly tokenFile?: string;
  readonly trustNetwork?: true;
  readonly ca?: string;
}

export interface ConnectionOptions extends CredentialOptions {
  readonly node?: string;
  readonly patience?: string;
}

export interface ClusterOptions extends ConnectionOptions, OutputFlags {
  readonly patience: string;
}

/** Adds the options of every command that talks to the nodes of a cluster. */
export function addClusterOptions(command: Command, patienceSeconds = defaultPatienceSeconds): Command {
  const nodeHelp = `nodes to try in turn until one responds: URL[,URL...] [TUTTI_NODES, default: ${defaultNode}]`;
  return addConnectionOptions(command, nodeHelp, patienceSeconds).option('--json', 'print the output as JSON');
}

/** Adds the options that say how to reach a cluster. */
export function addConnectionOptions(
  command: Command,
  nodeHelp: string,
  patienceSeconds = defaultPatienceSeconds,
): Command {
  addCredentialOptions(command.option('--node <urls>', nodeHelp));
  const help = 'how long to keep trying until a node responds [TUTTI_PATIENCE_SECS]';
  return command.option('--patience <seconds>', help, variable('TUTTI_PATIENCE_SECS') ?? String(patienceSeconds));
}

/** Adds the options for the API token and the trusted authorities. */
export const addCredentialOptions = (command: Command): Command =>
  command
    .option('--token-file <file>', 'file that contains the API token [API_AUTH_TOKEN_FILE, else API_AUTH_TOKEN]')
    .option('--trust-network', 'send the token and secrets over plain HTTP to other machines too [TUTTI_TRUST_NETWORK]')
    .option(
      '--ca <file>',
      'PEM certificates of the authorities to trust for https:// [TUTTI_CA_FILE, else SSL_CERT_FILE]',
    );

/** An empty variable, as in `FOO= command`, counts as not set. */
export const variable = (name: string): string | null => process.env[name] || null;

/** Returns the nodes to send requests to, as the user wrote them. */
export const nodesOf = (options: ConnectionOptions): string => options.node ?? variable('TUTTI_NODES') ?? defaultNode;

/** Returns the options with which a suggested command reaches the same nodes. */
export const nodeFlagsOf = (options: ConnectionOptions): string =>
  `--node ${nodesOf(options)}${options.trustNetwork ? ' --trust-network' : ''}`;

/** Returns whether the user has named nodes, for commands that also work without a cluster. */
export const namesCluster = ({ node }: ConnectionOptions): boolean => (node ?? variable('TUTTI_NODES')) !== null;

/** Throws SETTINGS_INVALID if the nodes, the patience, the token or the authorities are invalid. */
export function clientOf(options: ConnectionOptions): ClusterClient {
  const nodes = nodesOf(options)
    .split(',')
    .map((node) => (node.includes('://') ? node : `http://${node}`));
  const bad = nodes.find((node) => !isNodeUrl(node));
  // A comma in a password splits its URL, so the part that is refused may not be the one with the @.
  if (bad !== undefined) refuseCredentials('--node', nodesOf(options), defaultNode);
  if (bad !== undefined)
    throw new TuttiError('SETTINGS_INVALID', `--node: '${bad}' is not a URL like ${defaultNode} (ports 1 to 65535)`);
  const patienceMs = patienceMsOf(options.patience ?? String(defaultPatienceSeconds));
  const ca = nodes.some((node) => /^https:/i.test(node)) ? authoritiesOf(options) : null;
  return new ClusterClient({ nodes, ...credentialsOf(options), patienceMs, ca });
}

/** Converts the value of `--patience`. Throws SETTINGS_INVALID. */
export function patienceMsOf(seconds: string): number {
  if (Number(seconds) >= 0) return Number(seconds) * 1000;
  throw new TuttiError('SETTINGS_INVALID', `--patience: '${seconds}' is not a number of seconds`);
}

/** Throws SETTINGS_INVALID, without quoting the address, if it may contain a password. */
export function refuseCredentials(option: string, address: string, example: string): void {
  if (!address.includes('@')) return;
  throw new TuttiError(
    'SETTINGS_INVALID',
    `${option}: a URL like ${example} has no user name or password; put the token in a file and pass --token-file`,
  );
}

export function isNodeUrl(text: string): boolean {
  const url = URL.parse(text);
  if (url === null || !/^https?:$/.test(url.protocol)) return false;
  // A user name or password would be sent as basic authentication, which a node does not know; the token has options of
  // its own.
  // In http://me:12#34@host, a URL parser takes the password for a port and a fragment.
  return (
    url.port !== '0' &&
    !/[^/]@/.test(url.pathname + url.search + url.hash) &&
    url.username === '' &&
    url.password === ''
  );
}

/** Throws SETTINGS_INVALID if the token cannot be read or sent. */
export function credentialsOf({ tokenFile, trustNetwork }: CredentialOptions): ApiCredentials {
  const file = tokenFile ?? variable('API_AUTH_TOKEN_FILE');
  const where = file === null ? 'API_AUTH_TOKEN' : `--token-file: ${file}`;
  const token = file === null ? variable('API_AUTH_TOKEN') : readSettingFile('--token-file', file).toString().trim();
  if (token !== null && !tokenPattern.test(token)) {
    throw new TuttiError('SETTINGS_INVALID', `${where}: ${tokenPatternMessage}`);
  }
  return { token, trustsNetwork: trustNetwork ?? /^(?:true|1)$/i.test(variable('TUTTI_TRUST_NETWORK') ?? '') };
}

/**
 * Returns the certificates of the authorities that the user names, or null for the defaults of Node.js. Node.js itself
 * reads NODE_EXTRA_CA_CERTS, but not SSL_CERT_FILE, which other programs use. Throws SETTINGS_INVALID.
 */
export function authoritiesOf({ ca }: CredentialOptions): readonly string[] | null {
  const own = ca ?? variable('TUTTI_CA_FILE');
  if (own !== null) return [readAuthorities(ca === undefined ? 'TUTTI_CA_FILE' : '--ca', own)];
  const system = variable('SSL_CERT_FILE');
  if (system === null) return null;
  const extra = variable('NODE_EXTRA_CA_CERTS');
  return [
    readAuthorities('SSL_CERT_FILE', system),
    ...(extra === null ? [] : [readAuthorities('NODE_EXTRA_CA_CERTS', extra)]),
  ];
}

function readAuthorities(where: string, file: string): string {
  const text = readSettingFile(where, file).toString();
  if (text.includes('-----BEGIN CERTIFICATE-----')) return text;
  throw new TuttiError('SETTINGS_INVALID', `${where}: ${file} contains no PEM certificate`);
}
