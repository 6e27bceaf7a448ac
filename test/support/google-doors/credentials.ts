import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type RequestListener, type ServerResponse } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { type JWTPayload, SignJWT } from 'jose';
import { onTestFinished } from 'vitest';
import { issueCertificate, makeAuthority } from '../../../node/src/lib/net/certificates.ts';
import { account } from './iap.ts';

const accountUrl = `https://iamcredentials.googleapis.com/v1/projects/-/serviceAccounts/${account.email}`;

export const keyFile = {
  type: 'service_account',
  client_email: account.email,
  private_key_id: account.keyId,
  private_key: account.privateKey.export({ type: 'pkcs8', format: 'pem' }),
};

/** The kinds of Application Default Credentials. A `machine` has only its metadata server. */
export type CredentialKind = 'machine' | 'key file' | 'impersonation' | 'federation' | 'bare federation' | 'user';

export interface FakeGoogle {
  /** Makes google-auth-library use these credentials, and keeps it from reaching anything but this stand-in. */
  readonly environment: Record<string, string>;
  /** The authority behind `tls`, which is valid for Google's hosts and for 127.0.0.1. */
  readonly ca: string;
  readonly tls: { readonly cert: string; readonly key: string };
  /** Answers for further hosts of Google. */
  readonly hosts: Map<string, RequestListener>;
  /** Each request for a token of the account, as its method and its caller. */
  readonly calls: string[];
  /** The claims that it was asked to sign. */
  readonly claims: JWTPayload[];
  /** Whether the caller has the role that signing needs. */
  maySign: boolean;
  /** Shortens the tokens, so that a test need not wait an hour for their end. */
  lifetimeSecs: number | null;
}

/** Starts a metadata server, and a proxy that answers for Google's hosts itself, until the test ends. */
export async function startGoogle(kind: CredentialKind): Promise<FakeGoogle> {
  const authority = makeAuthority('google', 2);
  const hosts = ['iamcredentials', 'monitoring', 'oauth2', 'sts'].map((name) => `DNS:${name}.googleapis.com`);
  const { key, certificate: cert } = issueCertificate(authority, [...hosts, 'IP:127.0.0.1'], 2);
  const handle = (request: IncomingMessage, response: ServerResponse): void =>
    void answer(google, request).then(([status, body]) => {
      const isText = typeof body === 'string';
      const headers = { 'metadata-flavor': 'Google', 'content-type': isText ? 'text/plain' : 'application/json' };
      response.writeHead(status, headers).end(isText ? body : JSON.stringify(body));
    });
  const apis = createSecureServer({ key, cert }, (request, response) =>
    (google.hosts.get(request.headers.host!) ?? handle)(request, response),
  );
  const server = createServer(handle).on('connect', (_, socket: Socket) => {
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    apis.emit('connection', socket);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const home = mkdtempSync(join(tmpdir(), 'tutti-google-'));
  onTestFinished(() => {
    server.close().closeAllConnections();
    rmSync(home, { recursive: true });
  });
  const write = (name: string, content: string): string => {
    writeFileSync(join(home, name), content);
    return join(home, name);
  };
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const file = credentialsOf(kind, write('pipeline-token', 'from-the-pipeline'));
  const environment = {
    HOME: home,
    CLOUDSDK_CONFIG: home,
    GOOGLE_APPLICATION_CREDENTIALS: file === null ? '' : write('credentials.json', JSON.stringify(file)),
    GCE_METADATA_IP: host,
    GCE_METADATA_HOST: host,
    METADATA_SERVER_DETECTION: 'assume-present',
    HTTPS_PROXY: `http://${host}`,
    NO_PROXY: '127.0.0.1',
    NODE_EXTRA_CA_CERTS: write('ca.pem', authority.certificate),
  };
  const state = { hosts: new Map<string, RequestListener>(), calls: [], claims: [], maySign: true, lifetimeSecs: null };
  const google: FakeGoogle = { environment, ca: authority.certificate, tls: { cert, key }, ...state };
  return google;
}

function credentialsOf(kind: CredentialKind, tokenFile: string): object | null {
  const user = { type: 'authorized_user', client_id: 'a', client_secret: 'b', refresh_token: 'c' };
  const asAccount = { service_account_impersonation_url: `${accountUrl}:generateAccessToken` };
  const federation = {
    type: 'external_account',
    audience: '//iam.googleapis.com/projects/1/locations/global/workloadIdentityPools/ci/providers/ci',
    subject_token_type: 'urn:ietf:params:oauth:token-type:jwt',
    token_url: 'https://sts.googleapis.com/v1/token',
    credential_source: { file: tokenFile },
  };
  return {
    machine: null,
    'key file': keyFile,
    impersonation: { type: 'impersonated_service_account', source_credentials: user, ...asAccount },
    federation: { ...federation, ...asAccount },
    'bare federation': federation,
    user,
  }[kind];
}

async function answer(google: FakeGoogle, request: IncomingMessage): Promise<[number, string | object]> {
  const { host, authorization = '' } = request.headers;
  const { origin, pathname, searchParams } = new URL(`https://${host}${request.url}`);
  const body = await text(request);
  const accessToken = (of: string): [number, object] => [200, { access_token: of, expires_in: 3_600 }];
  if (pathname.endsWith('/default/email')) return [200, account.email];
  if (pathname.endsWith('/default/token')) return accessToken('account');
  if (pathname.endsWith('/default/identity')) return [200, await sign(google, { aud: searchParams.get('audience')! })];
  if (host === 'sts.googleapis.com') return accessToken('pipeline');
  if (host === 'oauth2.googleapis.com') return accessToken('user');
  const [, method] = (origin + pathname).split(`${accountUrl}:`);
  if (method === undefined) return [404, {}];
  if (method === 'generateAccessToken')
    return [200, { accessToken: 'account', expireTime: new Date(Date.now() + 3_600_000).toISOString() }];
  google.calls.push(`${method} by ${authorization.replace('Bearer ', '')}`);
  if (!google.maySign) return [403, { error: { code: 403, message: `Permission '${method}' denied` } }];
  const { payload, audience } = JSON.parse(body) as { payload: string; audience: string };
  if (method === 'generateIdToken') return [200, { token: await sign(google, { aud: audience }) }];
  google.claims.push(JSON.parse(payload) as JWTPayload);
  return [200, { signedJwt: await sign(google, google.claims.at(-1)!) }];
}

function sign({ lifetimeSecs, calls }: FakeGoogle, claims: JWTPayload): Promise<string> {
  const nowSecs = Math.ceil(Date.now() / 1_000);
  const exp = lifetimeSecs === null ? (claims.exp ?? nowSecs + 3_600) : nowSecs + lifetimeSecs;
  // The id tells two tokens of the same second apart.
  const jwt = new SignJWT({ ...claims, exp, jti: String(calls.length) });
  return jwt.setProtectedHeader({ alg: 'RS256', kid: account.keyId }).sign(account.privateKey);
}
