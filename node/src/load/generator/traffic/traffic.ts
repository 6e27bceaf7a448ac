import { sumBy } from '../../../lib/sum.ts';
import type { Plan } from '../../plan/plan.ts';
import { hasUserConnections } from '../http/connector.ts';

/** What a generator sends to its target. */
export interface Traffic {
  /** Requests and `send` steps. */
  readonly requests: number;
  /** The payload of TCP, which includes TLS. */
  readonly bytes: number;
  /** Includes the packets that only acknowledge a response. */
  readonly packets: number;
}

/** Builds a traffic from a function that computes each of its figures. */
export const trafficFrom = (figureOf: (key: keyof Traffic) => number): Traffic => ({
  requests: figureOf('requests'),
  bytes: figureOf('bytes'),
  packets: figureOf('packets'),
});

export const noTraffic: Traffic = trafficFrom(() => 0);

export const times = (factor: number, traffic: Traffic): Traffic => trafficFrom((key) => factor * traffic[key]);

export const sumOf = (all: readonly Partial<Traffic>[]): Traffic =>
  trafficFrom((key) => sumBy(all, (each) => each[key] ?? 0));

const packetPayloadBytes = 1448;
/** The most that a record of TLS holds, and by default a frame of HTTP/2. */
const chunkBytes = 16_384;
/** The header, content type and tag of a TLS 1.3 record. */
const tlsRecordBytes = 22;
/** The client's part of a TLS 1.3 handshake is mostly its post-quantum key share. Resuming adds a ticket. */
const tlsHandshakeBytes = { full: 1_700, resumed: 2_000 };
export const http2FrameBytes = 9;
/** The preface, the settings and their acknowledgement, and the first window update. */
const http2OpeningBytes = 80;

/** Returns the traffic of one write to a connection. */
export function written(plainBytes: number, isSecure: boolean): Traffic {
  const bytes = plainBytes + (isSecure ? Math.ceil(plainBytes / chunkBytes) * tlsRecordBytes : 0);
  return { requests: 0, bytes, packets: Math.ceil(bytes / packetPayloadBytes) };
}

/** Returns the traffic that opens and closes a connection. TCP alone takes two packets for each. */
export const newConnection = (plan: Plan, isSecure: boolean, isHttp2: boolean): Traffic =>
  sumOf([
    { packets: 4 },
    isSecure ? { bytes: tlsHandshakeBytes[hasUserConnections(plan) ? 'full' : 'resumed'], packets: 4 } : {},
    isHttp2 ? written(http2OpeningBytes, isSecure) : {},
  ]);

/** Adds the frame headers of HTTP/2 to the size of a body or a header block. */
export const inHttp2Frames = (bytes: number): number => bytes + Math.ceil(bytes / chunkBytes) * http2FrameBytes;

/** Adds the frame header and the mask to the size of a message (RFC 6455, section 5.2). */
export const inWebSocketFrame = (bytes: number): number => bytes + (bytes < 126 ? 6 : bytes < 65_536 ? 8 : 14);
