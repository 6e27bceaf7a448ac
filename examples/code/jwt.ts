import { createPrivateKey, type KeyObject, sign } from 'node:crypto';

let privateKey: KeyObject | undefined;

const encode = (part: object): string => Buffer.from(JSON.stringify(part)).toString('base64url');

/** Returns a JSON Web Token that is valid for five minutes. `key` is an RSA or P-256 key in PEM. */
export function signJwt({ key, claims }: { key: string; claims: object }): string {
  // Parsing a key takes about as long as signing with it, so each generator does it once.
  privateKey ??= createPrivateKey(key);
  const header = { typ: 'JWT', alg: privateKey.asymmetricKeyType === 'rsa' ? 'RS256' : 'ES256' };
  const now = Math.floor(Date.now() / 1000);
  const signed = `${encode(header)}.${encode({ iat: now, exp: now + 300, ...claims })}`;
  const signature = sign('sha256', Buffer.from(signed), { key: privateKey, dsaEncoding: 'ieee-p1363' });
  return `${signed}.${signature.toString('base64url')}`;
}
