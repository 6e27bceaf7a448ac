import { createHash, createHmac } from 'node:crypto';

interface Request {
  method: string;
  url: string;
  body?: string;
  region: string;
  service: string;
  keyId: string;
  secretKey: string;
}

const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex');
const hmac = (key: Buffer, text: string): Buffer => createHmac('sha256', key).update(text).digest();
const encode = (text: string): string =>
  encodeURIComponent(text).replace(/[!'()*]/g, (found) => `%${found.charCodeAt(0).toString(16).toUpperCase()}`);

/** Returns the values of the three headers that sign a request with AWS Signature Version 4. */
export function signAws(request: Request): Record<'authorization' | 'date' | 'hash', string> {
  const { method, url, body = '', region, service, keyId, secretKey } = request;
  const { host, pathname, searchParams } = new URL(url);
  const date = new Date().toISOString().replace(/[-:]|\.\d+/g, '');
  const hash = sha256(body);
  // S3 signs a path that is encoded once, and the other services encode it again.
  const path = pathname.replace(/[^/]+/g, (part) => encode(service === 's3' ? decodeURIComponent(part) : part));
  // A space sorts before every encoded character, so the pairs are ordered by name first.
  const pairs = [...searchParams].map((pair) => pair.map(encode).join(' ')).sort();
  const headers = `host:${host}\nx-amz-content-sha256:${hash}\nx-amz-date:${date}\n`;
  const names = 'host;x-amz-content-sha256;x-amz-date';
  const canonical = [method, path, pairs.join('&').replaceAll(' ', '='), headers, names, hash].join('\n');
  const scope = `${date.slice(0, 8)}/${region}/${service}/aws4_request`;
  const key = scope.split('/').reduce<Buffer>(hmac, Buffer.from(`AWS4${secretKey}`));
  const signature = hmac(key, ['AWS4-HMAC-SHA256', date, scope, sha256(canonical)].join('\n')).toString('hex');
  const authorization = `AWS4-HMAC-SHA256 Credential=${keyId}/${scope}, SignedHeaders=${names}, Signature=${signature}`;
  return { authorization, date, hash };
}
