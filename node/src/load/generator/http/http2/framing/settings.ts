import { httpLimits } from '../../limits.ts';
import { ConnectionError, maxPayloadBytes } from './frames.ts';

const setting = {
  headerTableSize: 1,
  enablePush: 2,
  maxConcurrentStreams: 3,
  initialWindowSize: 4,
  maxFrameSize: 5,
  maxHeaderListSize: 6,
} as const;

/** Chrome's flow-control windows. With the default of 64 KB, round trips would limit the speed of a download. */
export const streamWindowBytes = 6 * 1024 * 1024;
export const connectionWindowBytes = 15 * 1024 * 1024;
/** Consumed bytes are returned to a window in steps of this size, so that nearly all of the window can be in flight. */
export const windowStepBytes = 512 * 1024;

/** The payload of this client's SETTINGS frame. */
export const clientSettings = Buffer.concat([
  entryOf(setting.enablePush, 0),
  entryOf(setting.initialWindowSize, streamWindowBytes),
  entryOf(setting.maxHeaderListSize, httpLimits.headBytes),
]);

function entryOf(id: number, value: number): Buffer {
  const entry = Buffer.alloc(6);
  entry.writeUInt32BE(value, entry.writeUInt16BE(id));
  return entry;
}

type Appliers = Record<'headerTableSize' | 'maxConcurrentStreams' | 'initialWindowSize', (value: number) => unknown>;

/** Applies the settings of a server in their order. @throws ConnectionError */
export function readSettings(payload: Buffer, apply: Appliers): void {
  for (let at = 0; at < payload.length; at += 6) {
    const [id, value] = [payload.readUInt16BE(at), payload.readUInt32BE(at + 2)];
    if (id === setting.headerTableSize) apply.headerTableSize(value);
    else if (id === setting.maxConcurrentStreams) apply.maxConcurrentStreams(value);
    else if (id === setting.initialWindowSize) apply.initialWindowSize(value);
    else if (id === setting.enablePush && value !== 0) throw new ConnectionError('SETTINGS_ENABLE_PUSH is not 0');
    else if (id === setting.maxFrameSize && (value < maxPayloadBytes || value >= 2 ** 24))
      throw new ConnectionError('SETTINGS_MAX_FRAME_SIZE is out of range');
  }
}
