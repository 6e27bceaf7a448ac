import { describe, expect, it } from 'vitest';
import { PeerEntry } from '../../../../../node/src/consensus/transport/peers/peer-entry.ts';

const newEntry = (): PeerEntry => new PeerEntry({ id: 'b', host: '::1', port: 7000 });

const identity = {
  nodeId: 'b',
  incarnation: 'disk',
  session: 's1',
  clusterId: null,
  listedSize: 2,
  region: '',
  apiAddress: '',
  electionPriority: 0,
  isLearner: false,
};

describe('peer entry', () => {
  it('shows the last problem and whether it was a refusal, until the peer is up', () => {
    const entry = newEntry();
    expect(entry.status(false)).toMatchObject({ address: '[::1]:7000', state: 'connecting', problem: null });
    entry.markRefused('another cluster');
    expect(entry.status(false)).toMatchObject({ state: 'refused', problem: 'another cluster' });
    entry.markFailed('reset');
    expect(entry.status(false)).toMatchObject({ state: 'connecting', problem: 'reset' });
    entry.markUp(5_000);
    expect(entry.status(true)).toMatchObject({ state: 'connected', problem: null });
    expect([entry.wasStable(5_999), entry.wasStable(6_000)]).toEqual([false, true]);
  });

  it('says whether a refusal, as any release words it, is about a replaced disk', () => {
    const entry = newEntry();
    entry.markRefused('another cluster');
    expect(entry.status(false)).not.toHaveProperty('isDiskReplaced');
    entry.markRefused('node "b" refuses node "a": its disk was replaced: ...');
    expect(entry.status(false).isDiskReplaced).toBe(true);
    entry.markUp(5_000);
    expect(entry.status(true)).not.toHaveProperty('isDiskReplaced');
  });

  it('keeps a problem that this node has found itself when a connection only claims to come from the peer', () => {
    const entry = newEntry();
    entry.markClaimed('another version');
    expect(entry.status(false)).toMatchObject({ state: 'refused', problem: 'another version' });
    entry.markRefused('another secret');
    entry.markClaimed('another version');
    expect(entry.status(false)).toMatchObject({ state: 'refused', problem: 'another secret' });
  });

  it('does not show a peer that is gone as refused because another node claims its id', () => {
    const entry = newEntry();
    entry.markFailed('ECONNREFUSED');
    entry.markClaimed('another version');
    expect(entry.status(false)).toMatchObject({ state: 'connecting', problem: 'ECONNREFUSED' });
    entry.outboundOpened({ identity, lastHeardMs: 42 });
    entry.markUp(0);
    entry.markClaimed('two processes');
    entry.outboundClosed();
    entry.markDown(identity, 'reset');
    expect(entry.status(false)).toMatchObject({ state: 'connecting', problem: 'lost: reset' });
  });

  it('keeps the identity and the time of the last data when the stream has ended', () => {
    const entry = newEntry();
    entry.outboundOpened({ identity, lastHeardMs: 42 });
    entry.outboundClosed();
    expect(entry.outbound).toBeNull();
    expect(entry.status(false)).toMatchObject({ identity, lastHeardMs: 42 });
  });

  it('treats a notice as new until a stream in the same direction has none', () => {
    const entry = newEntry();
    expect(entry.setNotice('inbound', 'another port')).toBe(true);
    expect(entry.status(true).problem).toBe('another port');
    expect(entry.setNotice('inbound', 'another port')).toBe(false);
    expect(entry.setNotice('outbound', 'another port')).toBe(true);
    expect(entry.setNotice('inbound', null)).toBe(false);
    expect(entry.setNotice('inbound', 'another port')).toBe(true);
  });
});
