import { unlessMissing } from '../../../node/src/for-infra/google.ts';
import type { GoogleRest } from './requests.ts';

/**
 * The parts of Secret Manager that tutti cloud uses. All names are full resource names, such as
 * "projects/PROJECT/secrets/SECRET/versions/N".
 */
export interface Secrets {
  /** Whether the secret has a newest version that is enabled. Rejects if the secret does not exist. */
  hasVersion(secret: string): Promise<boolean>;
  /** Returns the text of the newest version. */
  read(secret: string): Promise<string>;
  /** Adds a version and returns its name. */
  addVersion(secret: string, text: string): Promise<string>;
}

/** Uses the JSON API of Secret Manager (cloud.google.com/secret-manager/docs/reference/rest). */
export function secretsOf(rest: GoogleRest): Secrets {
  const api = 'secretManager';
  return {
    async hasVersion(secret) {
      const latest = await unlessMissing(rest<{ readonly state?: string }>({ api, path: `${secret}/versions/latest` }));
      // A 404 means either no version or no secret. This request rejects if there is no secret.
      if (latest === null) await rest({ api, path: secret });
      return latest?.state === 'ENABLED';
    },
    async read(secret) {
      const path = `${secret}/versions/latest:access`;
      const { payload } = await rest<{ readonly payload: { readonly data: string } }>({ api, path });
      return Buffer.from(payload.data, 'base64').toString('utf8');
    },
    async addVersion(secret, text) {
      const body = { payload: { data: Buffer.from(text).toString('base64') } };
      const { name } = await rest<{ readonly name: string }>({
        api,
        method: 'POST',
        path: `${secret}:addVersion`,
        body,
      });
      return name;
    },
  };
}
