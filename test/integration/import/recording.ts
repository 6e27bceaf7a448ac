import type { ImportOptions } from '../../../node/src/import/reader.ts';
import { imported } from '../../unit/import/imported.ts';

export interface Exchange {
  readonly method?: string;
  readonly url: string;
  readonly headers?: Record<string, string>;
  readonly body?: string;
  readonly status?: number;
  readonly answerHeaders?: Record<string, string>;
  readonly answer?: string;
  /** When it began, and how long it took. Without these, each follows the one before it at once. */
  readonly atMs?: number;
  readonly tookMs?: number;
  readonly httpVersion?: string;
  readonly messages?: readonly Message[];
}

interface Message {
  readonly type: 'send' | 'receive';
  readonly data: string | Buffer;
  readonly atMs?: number;
}

/** When every recording began. */
export const recordedMs = Date.UTC(2024, 2, 5, 9);

const pairs = (headers: Record<string, string> = {}) =>
  Object.entries(headers).map(([name, value]) => ({ name, value }));

export const typeOf = (answer = ''): string =>
  answer.startsWith('<') ? 'text/html' : /^[[{]/.test(answer) ? 'application/json' : 'text/plain';

/** Returns a HAR file. Null stands for an entry that cannot be read. */
export function har(exchanges: readonly (Exchange | null)[], origin = 'https://www.shop.example'): object {
  const entries = exchanges.map(
    (each, at) =>
      each && {
        startedDateTime: new Date(recordedMs + (each.atMs ?? at * 20)).toISOString(),
        time: each.tookMs ?? 10,
        request: {
          method: each.method ?? 'GET',
          url: new URL(each.url, origin).href,
          httpVersion: each.httpVersion ?? 'HTTP/1.1',
          headers: pairs(each.headers),
          postData: { text: each.body },
        },
        response: {
          status: each.status ?? 200,
          headers: pairs(each.answerHeaders),
          content: {
            mimeType: each.answerHeaders?.['content-type'] ?? typeOf(each.answer),
            encoding: 'base64',
            text: btoa(each.answer ?? ''),
          },
        },
        _webSocketMessages: each.messages?.map(({ type, data, atMs }) => ({
          type,
          opcode: typeof data === 'string' ? 1 : 2,
          data: typeof data === 'string' ? data : data.toString('base64'),
          time: atMs === undefined ? undefined : (recordedMs + atMs) / 1000,
        })),
      },
  );
  return { log: { entries } };
}

type Sending = Pick<Exchange, 'method' | 'url' | 'headers' | 'body'>;

export const postForm = (url: string, fields: Record<string, string>): Sending => ({
  method: 'POST',
  url,
  headers: { 'content-type': 'application/x-www-form-urlencoded' },
  body: new URLSearchParams(fields).toString(),
});

export const postJson = (url: string, value: unknown): Sending => ({
  method: 'POST',
  url,
  headers: { 'content-type': 'application/json' },
  body: JSON.stringify(value),
});

export const redirect = (location: string, headers = {}): Pick<Exchange, 'status' | 'answerHeaders'> => ({
  status: 302,
  answerHeaders: { location, ...headers },
});

type Step = Readonly<Record<string, unknown>>;

/** Returns the requests, WebSockets and messages of a plan in their order, without the groups around them. */
export const withoutGroups = (steps: readonly Step[]): readonly Step[] =>
  steps.flatMap((step) => {
    const inner = (step.steps ?? step.parallel) as readonly Step[] | undefined;
    return inner === undefined ? [step] : [...('websocket' in step ? [step] : []), ...withoutGroups(inner)];
  });

export const importedHar = (
  exchanges: readonly Exchange[],
  origin?: string,
  options?: ImportOptions,
): ReturnType<typeof imported> => imported(har(exchanges, origin), options);
