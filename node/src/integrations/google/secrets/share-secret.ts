import { fourAttempts, neverAborted, withRetries } from '../../../lib/async/backoff.ts';
import { GoogleFailure, isTransient, unlessMissing } from '../failure.ts';
import { fetchBody, type GoogleAccess } from '../request.ts';
import { readSecret, secretUrl } from './secret.ts';

export interface SharedSecret {
  readonly project: string;
  readonly id: string;
  /** Where Google keeps a new secret. */
  readonly region: string;
  readonly text: string;
  /** The email address of the service account that may read it. */
  readonly reader: string;
}

interface Policy {
  readonly bindings?: readonly { readonly role: string; readonly members: readonly string[] }[];
}

const readerRole = 'roles/secretmanager.secretAccessor';
const limits = { maxBytes: 1024 * 1024, timeoutMs: 30_000, signal: neverAborted };

/**
 * Keeps a text in Secret Manager, and lets a service account read it. Changes only what differs, so it can be repeated.
 * Resolves with the full name of the version that has the text. Rejects with a GoogleFailure.
 */
export function shareSecret(access: GoogleAccess, secret: SharedSecret): Promise<string> {
  return withRetries(() => shareOnce(access, secret), fourAttempts(isTransient));
}

async function shareOnce(access: GoogleAccess, { project, id, region, text, reader }: SharedSecret): Promise<string> {
  const name = `projects/${project}/secrets/${id}`;
  const texts = {
    about: name,
    missing: `${name} does not exist`,
    denied:
      `to allow it, run: gcloud services enable secretmanager.googleapis.com --project=${project} && ` +
      `gcloud projects add-iam-policy-binding ${project} --member=serviceAccount:EMAIL --role=roles/secretmanager.admin`,
  };
  const send = async <Result>(path: string, json?: object): Promise<Result> => {
    const request = { ...texts, ...limits, json, method: json === undefined ? 'GET' : 'POST' };
    const body = await fetchBody(access.credentials, secretUrl(access, path), request);
    if (body === null) throw new GoogleFailure('permanent', `${name}: the response is too large`);
    return JSON.parse(body.toString('utf8')) as Result;
  };
  if ((await unlessMissing(send(name))) === null) {
    const replication = { userManaged: { replicas: [{ location: region }] } };
    await send(`projects/${project}/secrets?secretId=${id}`, { replication });
  }
  // Without version 3, writing the policy back would drop the conditions of its other bindings.
  const { bindings = [], ...policy } = await send<Policy>(`${name}:getIamPolicy?options.requestedPolicyVersion=3`);
  const member = `serviceAccount:${reader}`;
  if (!bindings.some(({ role, members }) => role === readerRole && members.includes(member))) {
    const binding = { role: readerRole, members: [member] };
    await send(`${name}:setIamPolicy`, { policy: { ...policy, bindings: [...bindings, binding] } });
  }
  const newest = await unlessMissing(send<{ readonly state: string }>(`${name}/versions/latest`));
  const stored = newest?.state === 'ENABLED' ? await readSecret(access, name, neverAborted) : null;
  if (stored?.text === text) return stored.version;
  const payload = { data: Buffer.from(text).toString('base64') };
  return (await send<{ readonly name: string }>(`${name}:addVersion`, { payload })).name;
}
