import { expect } from 'vitest';
import { encodeFrame } from '../../../../../node/src/consensus/transport/codec/codec.ts';
import { DiallerHandshake } from '../../../../../node/src/consensus/transport/handshake/handshake.ts';
import type { CreateTransport } from './loopback.ts';
import { identityOf, LoopbackCluster } from './loopback.ts';
import { Recorder } from './recorder.ts';
import { numbered } from './transport-contract.ts';

/** Node "a" of a cluster of two, and a test that speaks to it frame by frame as "b". */
export class RawPeer {
  readonly cluster: LoopbackCluster;
  /** The events that "a" has reported. */
  readonly seen = new Recorder();

  constructor(create: CreateTransport) {
    this.cluster = new LoopbackCluster(create, ['a', 'b']);
  }

  get port(): number {
    return this.cluster.listed[0]!.port;
  }

  async start(): Promise<this> {
    await this.cluster.make(0, 'a').start(this.seen);
    return this;
  }

  handshake(): DiallerHandshake {
    const selfAddress = `127.0.0.1:${this.cluster.listed[1]!.port}`;
    const settings = { self: identityOf('b'), selfAddress };
    return new DiallerHandshake(settings, `127.0.0.1:${this.port}`, 'a');
  }

  hello(): Uint8Array {
    return encodeFrame(this.handshake().hello);
  }

  /** Starts the real "b", and checks that it connects and that its frames arrive. */
  async expectUnharmed(): Promise<void> {
    const { seen } = this;
    expect(seen.frames).toEqual([]);
    const b = this.cluster.make(1, 'b');
    await b.start(new Recorder());
    await seen.until(() => seen.up.length === 1);
    b.send('a', numbered(1));
    await seen.until(() => seen.frames.length === 1);
    expect(seen.down).toEqual([]);
  }
}
