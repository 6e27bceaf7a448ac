import type { Socket } from 'node:net';
import { CallCredentials, ChannelCredentials, type experimental } from '@grpc/grpc-js';
import type { DialTarget } from '../stream/wire.ts';
import { secure } from '../tls/mutual-tls.ts';

/** Applies the cluster's TLS settings to a gRPC channel, and hands the channel's socket to the caller. */
export class PeerCredentials extends ChannelCredentials {
  readonly #target: Pick<DialTarget, 'tls'>;
  readonly #onSocket: (socket: Socket) => void;

  constructor(target: Pick<DialTarget, 'tls'>, onSocket: (socket: Socket) => void = () => undefined) {
    super();
    this.#target = target;
    this.#onSocket = onSocket;
  }

  override _isSecure(): boolean {
    return this.#target.tls !== null;
  }

  override _equals(other: ChannelCredentials): boolean {
    return other === this;
  }

  override _createSecureConnector(): experimental.SecureConnector {
    return {
      connect: (socket) => this.#connect(socket),
      waitForReady: () => Promise.resolve(),
      getCallCredentials: () => CallCredentials.createEmpty(),
      destroy: () => undefined,
    };
  }

  async #connect(tcpSocket: Socket): Promise<experimental.SecureConnectResult> {
    const { tls } = this.#target;
    if (tls === null) {
      this.#onSocket(tcpSocket);
      return { socket: tcpSocket, secure: false };
    }
    const socket = secure(tcpSocket, tls, 'h2');
    this.#onSocket(socket);
    await new Promise<void>((resolve, reject) => {
      socket.once('secureConnect', resolve).once('error', reject);
      socket.once('close', () => reject(new Error('the connection was closed')));
    });
    return { socket, secure: true };
  }
}
