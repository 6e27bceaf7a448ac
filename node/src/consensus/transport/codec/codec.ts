import { readFileSync } from 'node:fs';
import protobuf from 'protobufjs';
import { invariant } from '../../../lib/invariant.ts';
import type { AppendRequest, Message } from '../../raft/messages.ts';
import type { NodeId } from '../../raft/types.ts';
import { compileDecode, compileEncode, type Decode, type Encode } from './compile.ts';
import type { WireFrame } from './frames.ts';
import { InvalidFrameError, ProtobufReader } from './reader.ts';
import { ProtobufWriter } from './writer.ts';

export { InvalidFrameError };

/**
 * The contract of proto/tutti/peer/v1/peer.proto. It is read and compiled at run time (compile.ts), so the .proto file
 * is the only description of the wire format. Its field names match those of our types.
 */
const contract = protobuf.parse(
  readFileSync(new URL('../../../../../proto/tutti/peer/v1/peer.proto', import.meta.url), 'utf8'),
).root;
contract.resolveAll();
const payloads = contract.lookupType('tutti.peer.v1.Frame').fieldsArray;

const raftKinds: ReadonlySet<string> = new Set<Message['kind']>([
  'voteRequest',
  'voteResponse',
  'timeoutNow',
  'appendRequest',
  'appendResponse',
  'heartbeat',
  'heartbeatResponse',
]);

interface Payload {
  readonly tag: number;
  readonly isRaft: boolean;
  readonly encode: Encode;
  readonly decode: Decode;
}

const delimited = 2;
const compiled = payloads.map(({ name, id, resolvedType }): readonly [string, Payload] => {
  invariant(resolvedType instanceof protobuf.Type, `payload ${name} is a message`);
  const isRaft = raftKinds.has(name);
  const head = `kind: '${name}', ${isRaft ? 'from: ends.from, to: ends.to,' : ''}`;
  const functions = { encode: compileEncode(resolvedType), decode: compileDecode(resolvedType, head) };
  return [name, { tag: id * 8 + delimited, isRaft, ...functions }];
});
const byKind = new Map(compiled);
const byTag = new Map(compiled.map(([, payload]) => [payload.tag, payload]));
const writer = new ProtobufWriter();

/** The nodes at both ends of a stream, as the handshake has proven. Raft messages on the wire contain neither node. */
export interface StreamEnds {
  readonly from: NodeId;
  readonly to: NodeId;
}

/** The last append request that was encoded. A leader sends the same one to each follower in turn. */
let lastEncodedAppend: { readonly message: AppendRequest; readonly bytes: Uint8Array } | null = null;

/** Encodes a frame. Do not modify the returned bytes: a later call may return the same ones. */
export function encodeFrame(frame: WireFrame): Uint8Array {
  if (frame.kind !== 'raft') return encode(frame.kind, frame);
  const { message } = frame;
  if (message.kind !== 'appendRequest' || message.entries.length === 0) return encode(message.kind, message);
  if (lastEncodedAppend === null || !isSameAppend(lastEncodedAppend.message, message)) {
    lastEncodedAppend = { message, bytes: encode(message.kind, message) };
  }
  return lastEncodedAppend.bytes;
}

function encode(kind: string, fields: object): Uint8Array {
  const payload = byKind.get(kind);
  invariant(payload !== undefined, `the contract has a payload of kind ${kind}`);
  try {
    payload.encode(writer, fields);
    writer.length(0);
    writer.varint(payload.tag);
  } catch (error) {
    // Discard the partly written frame, which would otherwise become the end of the next one.
    writer.finish();
    throw error;
  }
  return writer.finish();
}

/**
 * Returns whether both requests have the same bytes on the wire, where sender and receiver are left out. Entries never
 * change, so comparing their references is enough.
 */
function isSameAppend(a: AppendRequest, b: AppendRequest): boolean {
  return (
    a.term === b.term &&
    a.prevLogIndex === b.prevLogIndex &&
    a.prevLogTerm === b.prevLogTerm &&
    a.commitIndex === b.commitIndex &&
    a.entries.length === b.entries.length &&
    a.entries.every((entry, at) => entry === b.entries[at])
  );
}

/**
 * Decodes a frame; byte fields in the result are copies. As protobuf specifies, the last of several payloads counts,
 * and unknown ones are skipped. Throws an InvalidFrameError.
 */
export function decodeFrame(bytes: Uint8Array, ends: StreamEnds): WireFrame {
  const reader = new ProtobufReader(bytes);
  let frame: WireFrame | null = null;
  while (reader.at < reader.size) {
    const tag = reader.varint();
    const payload = byTag.get(tag);
    if (payload === undefined) reader.skip(tag);
    else {
      // The contract's fields are those of our types; codec.test.ts checks this for every kind of frame.
      const fields = payload.decode(reader, reader.end(), ends);
      frame = (payload.isRaft ? { kind: 'raft', message: fields } : fields) as WireFrame;
    }
  }
  if (frame === null) throw new InvalidFrameError('a frame without a payload that this node knows');
  return frame;
}
