import { orNull } from '../../../lib/or-null.ts';
import { decodeText } from '../../../lib/text/decode-text.ts';
import { defaultCredentials, noCredentials } from '../credentials.ts';
import { GoogleFailure } from '../failure.ts';
import { fetchBody, type GoogleAccess } from '../request.ts';

/** The JSON API of Secret Manager. */
const publicEndpoint = 'https://secretmanager.googleapis.com';
/** Secret Manager has no narrower scope. The permissions on each secret decide what the token can read. */
const secretScope = 'https://www.googleapis.com/auth/cloud-platform';
/** Secret Manager usually responds within a tenth of a second. */
const requestTimeoutMs = 5_000;
/** A secret has at most 64 KiB, which are 86 KiB in base64. */
const maxResponseBytes = 128 * 1024;

/** "projects/PROJECT/secrets/SECRET", optionally with "/versions/VERSION". */
export const secretName = /^projects\/([a-z0-9:.-]+)\/secrets\/([A-Za-z0-9_-]{1,255})(\/versions\/[\w-]{1,63})?$/;

/** Returns the way to Secret Manager. Any endpoint but Google's own gets a token only with `adc`. */
export async function secretManagerAccess(settings: {
  readonly secretManagerApiEndpoint: string | null;
  readonly secretManagerApiEndpointAuth: 'none' | 'adc' | null;
}): Promise<GoogleAccess> {
  const { secretManagerApiEndpoint: endpoint, secretManagerApiEndpointAuth: auth } = settings;
  return {
    endpoint: endpoint === null ? null : new URL(endpoint),
    credentials: endpoint === null || auth === 'adc' ? await defaultCredentials(secretScope) : noCredentials,
  };
}

/** Returns the URL of a resource, or of one of its methods. */
export const secretUrl = ({ endpoint }: GoogleAccess, path: string): URL =>
  new URL(`/v1/${path}`, endpoint ?? publicEndpoint);

/** One version of a secret. */
export interface SecretText {
  /** The full name of the version: "projects/PROJECT/secrets/SECRET/versions/N". */
  readonly version: string;
  readonly text: string;
}

/**
 * Makes one attempt to read a secret, given its full name. Without a version in the name, it reads the newest
 * (cloud.google.com/secret-manager/docs/reference/rest/v1/projects.secrets.versions/access). Rejects with a
 * GoogleFailure.
 */
export async function readSecret(access: GoogleAccess, name: string, signal: AbortSignal): Promise<SecretText> {
  const [, project = '', secret = '', version] = secretName.exec(name) ?? [];
  const url = secretUrl(access, `${name}${version === undefined ? '/versions/latest' : ''}:access`);
  const body = await fetchBody(access.credentials, url, {
    about: name,
    missing:
      `${name} does not exist or has no version; create one with tutti cloud keys or with ` +
      `gcloud secrets versions add ${secret} --project=${project} --data-file=FILE`,
    denied:
      `to allow it, run: gcloud secrets add-iam-policy-binding ${secret} --project=${project} ` +
      '--member=serviceAccount:EMAIL --role=roles/secretmanager.secretAccessor',
    maxBytes: maxResponseBytes,
    timeoutMs: requestTimeoutMs,
    signal,
  });
  const found = body === null ? null : parseVersion(body);
  if (found === null)
    throw new GoogleFailure(
      'permanent',
      `${name}: unexpected response; is this Secret Manager? A secret must be text in UTF-8`,
    );
  return found;
}

function parseVersion(bytes: Buffer): SecretText | null {
  return orNull(() => {
    const { name, payload } = JSON.parse(bytes.toString('utf8')) as {
      readonly name?: unknown;
      readonly payload?: { readonly data?: unknown };
    };
    if (typeof name !== 'string' || typeof payload?.data !== 'string') return null;
    const text = decodeText(Buffer.from(payload.data, 'base64'));
    return { version: name, text };
  });
}
