import net from 'node:net';

/** The default speed of a slow link, 21 Mbit/s. */
const slowBytesPerSecond = 2.5 * 1024 * 1024;

/** A relay on loopback between two nodes that can hang or slow down. It never resets a connection. */
export class BadLink {
  readonly #server: net.Server;
  readonly #sockets = new Set<net.Socket>();
  readonly #answering = new Set<net.Socket>();
  #bytesPerSecond = Infinity;

  constructor(targetPort: number) {
    this.#server = net.createServer((near) => this.#relay(near, net.connect(targetPort, '127.0.0.1')));
  }

  listen(port: number): Promise<void> {
    return new Promise((resolve) => void this.#server.listen(port, '127.0.0.1', resolve));
  }

  /** Stops all traffic on the current connections in both directions. Later connections work. */
  hang(): void {
    for (const socket of this.#sockets) socket.removeAllListeners('data').pause();
  }

  /** Like `hang`, but neither the end of a connection nor a new one gets through. */
  cut(): void {
    this.hang();
    this.#server.close();
    for (const socket of this.#sockets) socket.removeAllListeners('end').removeAllListeners('close');
  }

  /** Stops what the target sends on the current connections, but not what is sent to it. */
  holdAnswers(): void {
    for (const socket of this.#answering) socket.removeAllListeners('data').pause();
  }

  /** Limits the speed from now on. */
  slowDown(bytesPerSecond = slowBytesPerSecond): void {
    this.#bytesPerSecond = bytesPerSecond;
  }

  async close(): Promise<void> {
    const closed = new Promise((resolve) => this.#server.close(resolve));
    for (const socket of this.#sockets) socket.destroy();
    await closed;
  }

  #relay(near: net.Socket, far: net.Socket): void {
    this.#answering.add(far);
    far.on('close', () => this.#answering.delete(far));
    for (const [from, to] of [
      [near, far],
      [far, near],
    ] as const) {
      this.#sockets.add(from);
      from.setNoDelay(true);
      from.on('error', () => from.destroy());
      from.on('end', () => to.end());
      from.on('close', () => {
        this.#sockets.delete(from);
        to.destroy();
      });
      from.on('data', (chunk) => this.#carry(from, to, chunk));
    }
  }

  #carry(from: net.Socket, to: net.Socket, chunk: Buffer): void {
    to.write(chunk);
    if (this.#bytesPerSecond === Infinity) return;
    from.pause();
    setTimeout(() => from.resume(), (1_000 * chunk.length) / this.#bytesPerSecond);
  }
}
