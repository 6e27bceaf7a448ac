import type { MethodDefinition } from '@grpc/grpc-js';

/** The path of the method in proto/tutti/peer/v1/peer.proto. */
export const connectPath = '/tutti.peer.v1.Peer/Connect';

/**
 * How much a dialler may send before the acceptor has read it. HTTP/2's default of 64 KiB would limit a path with 100
 * ms of latency to 640 KiB/s. A larger window would make heartbeats wait longer behind bulk data that has already been
 * sent.
 */
export const windowBytes = 256 * 1024;

/** Frames are encoded and decoded by our own codec (codec/codec.ts), so the library only carries their bytes. */
export const toBuffer = (frame: Uint8Array): Buffer => Buffer.from(frame.buffer, frame.byteOffset, frame.byteLength);
export const asReceived = (message: Buffer): Buffer => message;

/** The service of proto/tutti/peer/v1/peer.proto. */
export const peerService: Readonly<Record<'connect', MethodDefinition<Uint8Array, Uint8Array>>> = {
  connect: {
    path: connectPath,
    requestStream: true,
    responseStream: true,
    requestSerialize: toBuffer,
    requestDeserialize: asReceived,
    responseSerialize: toBuffer,
    responseDeserialize: asReceived,
  },
};
