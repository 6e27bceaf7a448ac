import type { ServerHttp2Session } from 'node:http2';
import type { ChannelOptions } from '@grpc/grpc-js';
import { maxFrameBytes } from '../stream/wire.ts';
import { windowBytes } from './peer-service.ts';

/**
 * How many bytes of a message, and of what follows it, are accepted before the client has proven who it is. The longest
 * handshake frame is below 10 KiB.
 */
const unprovenBytes = 16 * 1024;

/**
 * How many calls a connection may have open. Peers have one. With the limits for bytes and for unproven connections
 * (connect/listener.ts), unknown clients can make a node hold 4 MiB, or 16 MiB if they ignore its window.
 */
const maxConcurrentCalls = 4;

/**
 * How many messages may arrive together before the client has proven who it is. Each open call has one. The library
 * keeps all messages of a packet, and an empty one, which takes five bytes there, takes 200 in memory.
 */
const maxUnprovenMessages = 32;

/** Limits what the gRPC server of one connection receives. The limits grow once the client has proven who it is. */
export class ReceiveLimits {
  #isTrusted = false;
  #session: ServerHttp2Session | null = null;
  #messages = 0;

  /** The options for the gRPC server. */
  readonly options: ChannelOptions = {
    // The library compares the length of each message with this value, and an object is converted to a number each
    // time. So the limit can change during a call.
    'grpc.max_receive_message_length': {
      valueOf: () => this.#maxMessageBytes(),
      toString: () => String(this.#isTrusted ? maxFrameBytes : unprovenBytes),
    } as never,
    'grpc.max_concurrent_streams': maxConcurrentCalls,
  };

  /** Sets the window. The library has an option for the window of a client, but none for that of a server. */
  applyTo(session: ServerHttp2Session): void {
    this.#session = session;
    session.settings({ initialWindowSize: unprovenBytes });
  }

  /** Raises the message limit to `maxFrameBytes`, and enlarges the client's flow-control window. */
  trust(): void {
    if (this.#isTrusted) return;
    this.#isTrusted = true;
    if (this.#session === null || this.#session.destroyed) return;
    this.#session.setLocalWindowSize(windowBytes);
    this.#session.settings({ initialWindowSize: windowBytes });
  }

  #maxMessageBytes(): number {
    if (this.#isTrusted) return maxFrameBytes;
    if (this.#messages === 0) queueMicrotask(() => (this.#messages = 0));
    this.#messages += 1;
    // A limit of -1 rejects every message, even an empty one.
    return this.#messages > maxUnprovenMessages ? -1 : unprovenBytes;
  }
}
