import { describe, expect, it } from 'vitest';
import { TuttiError } from '../../../../../node/src/lib/errors.ts';
import { silentLog } from '../../../../../node/src/lib/log.ts';
import {
  maxOutstandingRequests,
  maxRequestBytes,
} from '../../../../../node/src/consensus/member/requests/request-client.ts';
import { maxServedRequests } from '../../../../../node/src/consensus/member/requests/request-server.ts';
import type { PeerFrame } from '../../../../../node/src/consensus/transport/transport.ts';
import type { RecordingTransport } from '../test-doubles.ts';
import { turn } from '../manual-time.ts';
import { openRig } from '../scripted-rig.ts';
import { peer } from '../test-doubles.ts';
import { errorWith } from '../../../../support/error-with.ts';

const bytes = (text: string): Buffer => Buffer.from(text);
const request = (requestId: number, method: string, body = ''): PeerFrame => ({
  kind: 'request',
  requestId,
  method,
  body: bytes(body),
});
const response = (requestId: number, body: string): PeerFrame => ({ kind: 'response', requestId, body: bytes(body) });
const outcomeOf = (promise: Promise<unknown>): Promise<unknown> => promise.catch((error: unknown) => error);
const lastId = (transport: RecordingTransport): number => {
  const frame = transport.sent.at(-1)!.frame;
  return frame.kind === 'request' ? frame.requestId : NaN;
};

describe('a request to a member', () => {
  it('resolves with the answer to its own number, from that member alone', async () => {
    const { consensus, transport, time } = await openRig();
    const timers = time.timersMs.length;
    const promise = consensus.request('b', 'echo', bytes('x'), 1_000);
    const requestId = lastId(transport);
    transport.handlers.onFrame(peer('c'), response(requestId, 'forged'));
    transport.handlers.onFrame(peer('b'), response(requestId + 1, 'another'));
    transport.handlers.onFrame(peer('b'), response(requestId, 'mine'));
    expect(await promise).toEqual(bytes('mine'));
    expect(time.timersMs).toHaveLength(timers);
  });

  it('fails at its deadline, names the member and the method, and leaves no timer', async () => {
    const { consensus, time } = await openRig();
    const timers = time.timersMs.length;
    const promise = outcomeOf(consensus.request('b', 'slow', bytes(''), 200));
    time.advance(200);
    expect(await time.settled(promise)).toMatchObject({
      code: 'TIMEOUT',
      message: '"b" did not answer slow within 200 ms',
    });
    expect(time.timersMs).toHaveLength(timers);
  });

  it('fails at once if the member is not connected, or is lost', async () => {
    const { consensus, transport, time } = await openRig();
    transport.handlers.onPeerUp(peer('b'));
    const lost = outcomeOf(consensus.request('b', 'slow', bytes(''), 200));
    const other = consensus.request('c', 'slow', bytes(''), 200);
    transport.handlers.onPeerDown(peer('b'), 'reset');
    expect(await time.settled(lost)).toMatchObject(errorWith('PEER_LOST', 'reset'));
    transport.handlers.onFrame(peer('c'), response(lastId(transport), 'still there'));
    expect(await other).toEqual(bytes('still there'));
    transport.accepts = false;
    expect(await time.settled(outcomeOf(consensus.request('b', 'slow', bytes(''), 200)))).toMatchObject({
      code: 'PEER_UNREACHABLE',
    });
  });

  it("returns the member's error, but what is fatal there is not fatal here", async () => {
    const { consensus, transport, time } = await openRig();
    const ask = (code: string): Promise<unknown> => {
      const promise = outcomeOf(consensus.request('b', 'submit', bytes(''), 200));
      transport.handlers.onFrame(peer('b'), { kind: 'failure', requestId: lastId(transport), code, message: 'no' });
      return time.settled(promise);
    };
    expect(await ask('RUN_IN_PROGRESS')).toMatchObject({ code: 'RUN_IN_PROGRESS', message: 'no' });
    expect(await ask('DISK_FAILED')).toMatchObject({ code: 'PEER_FAILED', isFatal: false });
    expect(await ask('toString')).toMatchObject({ code: 'PEER_FAILED' });
  });

  it('that is not bytes is refused; an answer that is not, or is too long, is a failure of the handler', async () => {
    const { consensus, transport, time } = await openRig();
    for (const id of ['a', 'b']) {
      const outcome = await time.settled(outcomeOf(consensus.request(id, 'm', 'text' as never, 100)));
      expect(outcome).toMatchObject({ code: 'NOT_BYTES' });
    }
    expect(transport.sent).toEqual([]);
    consensus.handle('forgets to answer', () => Promise.resolve(undefined as never));
    consensus.handle('huge', () => Promise.resolve(Buffer.alloc(maxRequestBytes + 1)));
    const ask = (method: string): Promise<unknown> =>
      time.settled(outcomeOf(consensus.request('a', method, bytes(''), 100)));
    expect(await ask('forgets to answer')).toMatchObject(
      errorWith('PEER_FAILED', 'the answer to "forgets to answer" is of type undefined'),
    );
    expect(await ask('huge')).toMatchObject(
      errorWith('PEER_FAILED', `the answer to "huge" has ${maxRequestBytes + 1} bytes`),
    );
  });

  it('is limited in number and size', async () => {
    const { consensus, time } = await openRig();
    const tooLarge = outcomeOf(consensus.request('b', 'm', Buffer.alloc(maxRequestBytes + 1), 1_000));
    expect(await time.settled(tooLarge)).toMatchObject({ code: 'TOO_LARGE' });
    const all = Array.from({ length: maxOutstandingRequests }, () =>
      outcomeOf(consensus.request('b', 'm', bytes(''), 9)),
    );
    expect(await time.settled(outcomeOf(consensus.request('b', 'm', bytes(''), 9)))).toMatchObject({ code: 'BUSY' });
    await consensus.close();
    expect(new Set((await time.settled(Promise.all(all))).map((error) => (error as TuttiError).code))).toEqual(
      new Set(['SHUTTING_DOWN']),
    );
  });

  it('to itself needs no network', async () => {
    const { consensus, transport, time } = await openRig();
    consensus.handle('echo', (body, from) => Promise.resolve(bytes(`${from}:${Buffer.from(body).toString()}`)));
    expect(await consensus.request('a', 'echo', bytes('x'), 100)).toEqual(Buffer.from(bytes('a:x')));
    consensus.handle('never', () => new Promise(() => undefined));
    const promise = outcomeOf(consensus.request('a', 'never', bytes(''), 100));
    time.advance(100);
    expect(await time.settled(promise)).toMatchObject({ code: 'TIMEOUT' });
    expect(transport.sent).toEqual([]);
    expect(consensus.clockOffset('a')).toEqual({ offsetMs: 0, errorMs: 0, roundTripMs: 0 });
  });
});

it('to itself returns and logs a failing handler as for another member, and nothing is fatal', async () => {
  const errors: string[] = [];
  const log = { ...silentLog, error: (_fields: object, message: string) => void errors.push(message) };
  const { consensus, time } = await openRig({ log });
  consensus.handle('mine', () => Promise.reject(new TypeError('no such user')));
  expect(await time.settled(outcomeOf(consensus.request('a', 'mine', bytes(''), 100)))).toMatchObject({
    code: 'PEER_FAILED',
    isFatal: false,
    message: '"a" failed at mine: INTERNAL: no such user',
  });
  expect(errors).toEqual(['a request handler failed: no such user']);
  consensus.handle('full', () => Promise.reject(new TuttiError('BUSY', 'later')));
  expect(await time.settled(outcomeOf(consensus.request('a', 'full', bytes(''), 100)))).toMatchObject({ code: 'BUSY' });
  expect(errors).toHaveLength(1);
});

it('to itself copies both ways, as the network does', async () => {
  const { consensus } = await openRig();
  const seen: Uint8Array[] = [];
  const state = bytes('state');
  consensus.handle('keep', (body) => {
    seen.push(body);
    return Promise.resolve(state);
  });
  const scratch = bytes('x');
  const answer = await consensus.request('a', 'keep', scratch, 100);
  scratch.fill(0);
  state.fill(0);
  expect([...seen, answer].map((one) => Buffer.from(one).toString())).toEqual(['x', 'state']);
});

describe('answering a request', () => {
  it("sends the handler's result, or its error by code and message", async () => {
    const { consensus, transport } = await openRig();
    consensus.handle('echo', (body) => Promise.resolve(body));
    consensus.handle('refuse', () => Promise.reject(new TuttiError('RUN_NOT_FOUND', 'there was no run')));
    consensus.handle('huge', () => Promise.resolve(Buffer.alloc(maxRequestBytes + 1)));
    transport.handlers.onPeerUp(peer('b'));
    for (const [at, method] of ['echo', 'refuse', 'huge', 'unknown'].entries()) {
      transport.handlers.onFrame(peer('b'), request(at, method, 'x'));
    }
    await turn();
    expect(transport.sent.map(({ to }) => to)).toEqual(['b', 'b', 'b', 'b']);
    const byId = new Map(transport.sent.map(({ frame }) => ['requestId' in frame ? frame.requestId : -1, frame]));
    expect(byId.get(0)).toEqual({ kind: 'response', requestId: 0, body: bytes('x') });
    expect(byId.get(1)).toMatchObject({ kind: 'failure', code: 'RUN_NOT_FOUND', message: 'there was no run' });
    expect(byId.get(2)).toMatchObject({ kind: 'failure', code: 'INTERNAL' });
    expect(byId.get(3)).toMatchObject({ code: 'NOT_SET_UP', message: '"a" has no handler for "unknown"' });
  });

  it('does not answer the successor of the process that asked', async () => {
    const { consensus, transport } = await openRig();
    let answer!: (body: Uint8Array) => void;
    consensus.handle('slow', () => new Promise((resolve) => (answer = resolve)));
    transport.handlers.onPeerUp(peer('b', 'first'));
    transport.handlers.onFrame(peer('b', 'first'), request(1, 'slow'));
    transport.handlers.onPeerDown(peer('b', 'first'), 'reset');
    transport.handlers.onPeerUp(peer('b', 'second'));
    answer(bytes('late'));
    await turn();
    expect(transport.sent).toEqual([]);
  });

  it('is limited in number', async () => {
    const { consensus, transport } = await openRig();
    consensus.handle('never', () => new Promise(() => undefined));
    transport.handlers.onPeerUp(peer('b'));
    for (let at = 0; at <= maxServedRequests; at++) transport.handlers.onFrame(peer('b'), request(at, 'never'));
    expect(transport.sent).toMatchObject([{ frame: { kind: 'failure', requestId: maxServedRequests, code: 'BUSY' } }]);
  });

  it('continues if the handler of another method never ends', async () => {
    const { consensus, transport } = await openRig();
    consensus.handle('never', () => new Promise(() => undefined));
    consensus.handle('echo', (body) => Promise.resolve(body));
    transport.handlers.onPeerUp(peer('b'));
    for (let at = 0; at < maxServedRequests; at++) transport.handlers.onFrame(peer('b'), request(at, 'never'));
    transport.handlers.onFrame(peer('b'), request(9_999, 'echo'));
    await turn();
    expect(transport.sent).toMatchObject([{ frame: { kind: 'response', requestId: 9_999 } }]);
  });

  it('makes room for the next one', async () => {
    const { consensus, transport } = await openRig();
    consensus.handle('echo', (body) => Promise.resolve(body));
    transport.handlers.onPeerUp(peer('b'));
    for (let at = 0; at < maxServedRequests; at++) transport.handlers.onFrame(peer('b'), request(at, 'echo'));
    await turn();
    transport.handlers.onFrame(peer('b'), request(9_999, 'echo'));
    await turn();
    expect(transport.sent.at(-1)).toMatchObject({ frame: { kind: 'response', requestId: 9_999 } });
  });
});
