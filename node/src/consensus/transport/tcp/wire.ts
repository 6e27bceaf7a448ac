import type { Socket } from 'node:net';
import { classifyError } from '../stream/connection-error.ts';
import { FrameWriter } from '../stream/frame-writer.ts';
import {
  type ConnectionHandlers,
  type EndCause,
  type FrameConnection,
  type Wire,
  FramingError,
} from '../stream/wire.ts';
import { secure } from '../tls/mutual-tls.ts';
import { closeMarker, firstByte, FrameReader, lengthBytes, lengthOf, preambleBytes } from './framing.ts';

const alpnProtocol = 'tutti-peer';

/** Plain TCP: the frames of proto/tutti/peer/v1/peer.proto, each preceded by its length, on TCP or TLS connections. */
export const tcpWire: Wire = {
  name: 'plain TCP',
  setting: 'tcp',
  firstByte,
  alpnProtocol,
  initiate: (socket, { tls }) => new TcpConnection(tls === null ? socket : secure(socket, tls, alpnProtocol)),
  accept: (socket, { onConnection }) => onConnection(new TcpConnection(socket)),
};

/** Either end of a TCP or TLS connection that carries a preamble and then frames, each preceded by its length. */
export class TcpConnection implements FrameConnection {
  readonly #socket: Socket;
  readonly #reader: FrameReader;
  #handlers: ConnectionHandlers | null = null;
  readonly #writer: FrameWriter;

  constructor(socket: Socket) {
    this.#socket = socket;
    this.#writer = new FrameWriter(socket);
    this.#reader = new FrameReader({
      onFrame: (bytes) => this.#handlers?.onFrame(bytes),
      onClose: () => this.#end('closed: the peer ended the stream', 'lost'),
    });
  }

  open(handlers: ConnectionHandlers): void {
    this.#handlers = handlers;
    const socket = this.#socket;
    socket.on('data', (chunk: Buffer) => this.#received(chunk));
    socket.on('end', () => this.#end('reset: the connection was lost', 'lost'));
    socket.on('error', (error) => {
      const { reason, cause } = classifyError(error);
      this.#end(reason, cause);
    });
    socket.on('close', () => this.#end('reset: the connection was lost', 'lost'));
    this.#writer.write(preambleBytes);
  }

  write(frame: Uint8Array, written: () => void): void {
    this.#writer.writeFrame(frame, lengthBytes, (header) => void header.writeUInt32BE(frame.length), written);
  }

  trust(): void {
    this.#reader.trust();
  }

  end(ended: () => void): void {
    this.#socket.once('close', ended);
    this.#writer.write(lengthOf(closeMarker));
    // Ends only this side's half. What the peer still sends is read and ignored, because a reset could overtake our
    // last frame.
    this.#writer.end();
  }

  destroy(): void {
    this.#reader.stop();
    this.#socket.destroy();
  }

  #received(chunk: Buffer): void {
    try {
      this.#reader.push(chunk);
      this.#handlers?.onProgress();
    } catch (error) {
      if (!(error instanceof FramingError)) throw error;
      // The peer learns from our preamble that the versions differ, and the preamble may still be waiting for the end
      // of this turn.
      this.#writer.flush();
      const reason = error.isOtherVersion ? error.message : `reset: the peer sent ${error.message}`;
      this.#end(reason, error.isOtherVersion ? 'version' : 'lost');
    }
  }

  #end(reason: string, cause: EndCause): void {
    this.#reader.stop();
    this.#handlers?.onEnd(reason, cause);
  }
}
