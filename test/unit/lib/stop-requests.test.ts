import { EventEmitter } from 'node:events';
import { describe, expect, it } from 'vitest';
import { onStopRequest } from '../../../node/src/lib/process/stop-requests.ts';
import { ManualClock } from '../../support/manual-clock.ts';

class FakeProcess extends EventEmitter {
  readonly env: NodeJS.ProcessEnv;

  constructor(env: NodeJS.ProcessEnv) {
    super();
    this.env = env;
  }
}

function listen(env: NodeJS.ProcessEnv = {}) {
  const clock = new ManualClock();
  const host = new FakeProcess(env);
  const calls: string[] = [];
  onStopRequest(
    {
      stop: (signal) => calls.push(`stop: ${signal}`),
      restart: () => calls.push('restart'),
      giveUp: (signal) => calls.push(`give up: ${signal}`),
    },
    host,
    () => clock.nowMs(),
  );
  return { calls, clock, signal: (name: NodeJS.Signals) => host.emit(name, name) };
}

describe('onStopRequest', () => {
  it('treats signals in quick succession as one request, and gives up at a later one', () => {
    const { calls, clock, signal } = listen();
    signal('SIGINT');
    clock.advance(900);
    signal('SIGINT');
    signal('SIGTERM');
    expect(calls).toEqual(['stop: SIGINT']);
    clock.advance(100);
    signal('SIGTERM');
    expect(calls).toEqual(['stop: SIGINT', 'give up: SIGTERM']);
  });

  it('stops when the terminal closes, but never gives up because of that', () => {
    const { calls, clock, signal } = listen();
    signal('SIGHUP');
    clock.advance(5_000);
    signal('SIGHUP');
    expect(calls).toEqual(['stop: SIGHUP']);
  });

  it('ignores a closed terminal if nohup started the process', () => {
    const { calls, signal } = listen({ TUTTI_NOHUP: '1' });
    signal('SIGHUP');
    expect(calls).toEqual([]);
    signal('SIGTERM');
    expect(calls).toEqual(['stop: SIGTERM']);
  });

  it.each(['SIGABRT', 'SIGUSR2'] as const)('restarts once at %s, and still obeys a request to stop', (name) => {
    const { calls, clock, signal } = listen();
    signal(name);
    expect(calls).toEqual(['restart']);
    clock.advance(5_000);
    signal('SIGABRT');
    expect(calls).toEqual(['restart']);
    signal('SIGTERM');
    expect(calls).toEqual(['restart', 'stop: SIGTERM']);
  });

  it('does not restart a process that is stopping', () => {
    const { calls, clock, signal } = listen();
    signal('SIGTERM');
    clock.advance(5_000);
    signal('SIGABRT');
    expect(calls).toEqual(['stop: SIGTERM']);
  });
});
