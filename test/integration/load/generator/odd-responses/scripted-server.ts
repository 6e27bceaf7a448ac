import type { Socket } from 'node:net';
import { FrameReader } from '../../../../../node/src/load/generator/http/http2/framing/frame-reader.ts';
import { clientPreface } from '../../../../../node/src/load/generator/http/http2/framing/frames.ts';
import { HpackDecoder } from '../../../../../node/src/load/generator/http/http2/hpack/decoder.ts';
import { HpackEncoder } from '../../../../../node/src/load/generator/http/http2/hpack/encoder.ts';
import { encodeBlock } from '../../../../unit/load/generator/http/http2/generated.ts';
import { frame, frames, type Pair } from '../../../../unit/load/generator/http/http2/wire.ts';

/** A response that goes out exactly as it is written here. A library would correct or refuse it. */
export interface Script {
  /** The headers of a 103 response before the final one. */
  readonly hints?: readonly string[];
  /** 200 by default. Null sends no head. */
  readonly status?: string | null;
  /** Lines such as `name:value`. */
  readonly headers?: readonly string[];
  readonly body?: string;
  readonly trailers?: readonly string[];
  /** What HTTP/2 does instead of ending the stream. A number is the code of RST_STREAM. */
  readonly end?: number | 'close' | 'goAway' | 'silence';
}

export type ScriptOf = (path: string, cookie: string) => Script;

export function serveHttp1(socket: Socket, scriptOf: ScriptOf): void {
  socket.once('data', (bytes: Buffer) => {
    const request = bytes.toString('latin1');
    const script = scriptOf(request.split(' ')[1]!, /^cookie: (.*)/im.exec(request)?.[1] ?? '');
    const { hints, status = '200', headers = [], body = '', trailers } = script;
    const lines = [
      ...(hints ? ['HTTP/1.1 103', ...hints, ''] : []),
      `HTTP/1.1 ${status}`,
      'connection:close',
      ...headers,
      ...(trailers
        ? ['transfer-encoding:chunked', '', body.length.toString(16), body, '0', ...trailers, '', '']
        : ['', body]),
    ];
    socket.end(lines.join('\r\n'), 'latin1');
  });
}

export function serveHttp2(socket: Socket, scriptOf: ScriptOf): void {
  const [decoder, encoder] = [new HpackDecoder(Infinity), new HpackEncoder()];
  const reader = new FrameReader({
    onFrame({ type, flags, streamId }, bytes, start, end) {
      if (type === 4 && flags === 0) socket.write(frame(4, 1, 0));
      if (type !== 1) return;
      const fields = decoder.decode(bytes, start, end)!;
      const valueOf = (wanted: string): string =>
        fields.flatMap(({ name, value }) => (name === wanted ? [value] : [])).join('; ');
      const script = scriptOf(valueOf(':path'), valueOf('cookie'));
      socket.write(Buffer.concat(framesOf(script, streamId, encoder)));
      if (script.end === 'close') socket.end();
      if (script.end === 'goAway') socket.end(frames.goAway(streamId, 0));
    },
  });
  let prefaceBytes = clientPreface.length;
  socket.write(frames.settings());
  socket.on('data', (bytes: Buffer) => {
    const rest = bytes.subarray(prefaceBytes);
    prefaceBytes -= bytes.length - rest.length;
    reader.push(rest, rest.length);
  });
}

function framesOf(script: Script, stream: number, encoder: HpackEncoder): Buffer[] {
  const { hints, status = '200', headers = [], body, trailers, end } = script;
  const head = status === null ? undefined : [`:status:${status}`, ...headers];
  const parts = [hints && [':status:103', ...hints], head, body, trailers].filter((part) => part !== undefined);
  const sent = parts.map((part, at) => {
    const flags = at === parts.length - 1 && end === undefined ? 1 : 0;
    return typeof part === 'string'
      ? frame(0, flags, stream, Buffer.from(part, 'latin1'))
      : frame(1, flags | 4, stream, encodeBlock(part.map(pairOf), encoder));
  });
  return typeof end === 'number' ? [...sent, frame(3, 0, stream, [0, 0, 0, end])] : sent;
}

function pairOf(line: string): Pair {
  const colon = line.indexOf(':', 1);
  return colon === -1 ? [line, ''] : [line.slice(0, colon), line.slice(colon + 1)];
}
