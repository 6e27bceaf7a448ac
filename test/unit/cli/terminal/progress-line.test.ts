import { EventEmitter } from 'node:events';
import { describe, expect, it, onTestFinished } from 'vitest';
import { describeProgress, progressLine } from '../../../../node/src/cli/terminal/progress-line.ts';
import { liveRun, noAnswers, progress, recent, withSilentStep } from './sample.ts';

function start(isTTY: boolean, environment: NodeJS.ProcessEnv = {}, options = {}) {
  const written: string[] = [];
  const clock = { ms: 0 };
  const write = (text: string): number => written.push(text);
  const stream = Object.assign(new EventEmitter(), {
    isTTY,
    columns: 80,
    rows: 24,
    write,
  }) as unknown as NodeJS.WriteStream;
  const line = progressLine(options, { stream, environment, nowMs: () => clock.ms });
  onTestFinished(() => line.end());
  return { line, written, clock, stream };
}

describe('the plain line', () => {
  it('has the figures of now before those of the whole run', () => {
    const now = recent({ failed: 5, errors: { reset_error: 1, server_error: 4 } });
    expect(describeProgress(progress({ recent: now, failedRequests: 7, responseMsP99: 80 }))).toBe(
      'running 0:10 of 0:20 | now: 100 iterations/s, 2 in flight, 1 waiting, 5 failed (4 server_error, 1 reset_error), ' +
        'p50 4.00 ms, p99 22.0 ms | whole run: 1,000 requests, 7 failed, p50 4.00 ms, p99 80.0 ms | 2 nodes',
    );
  });

  it('has the figures of the whole run before a second is counted', () => {
    expect(describeProgress(progress())).toContain('| now: 100 iterations/s | whole run: 1,000 requests');
    expect(describeProgress(progress({ nodesFiring: 0 }))).toContain('| NO NODE IS SENDING LOAD |');
  });

  it('appears every five seconds, also while the run drains and its time stands still', () => {
    const { line, written, clock } = start(false);
    for (; clock.ms <= 11_000; clock.ms += 500) line.show(progress({ state: 'draining' }));
    expect(written).toHaveLength(3);
    expect(written[2]).toContain('| waiting for 2 iterations in flight |');
  });

  it('appears less often as a run goes on, but at least every two minutes', () => {
    const { line, written, clock } = start(false);
    for (; clock.ms < 3_600_000; clock.ms += 1_000) line.show(progress({ elapsedMs: clock.ms }));
    expect(written.length).toBeLessThan(55);
    written.length = 0;
    for (; clock.ms < 7_200_000; clock.ms += 1_000) line.show(progress({ elapsedMs: clock.ms }));
    expect(written).toHaveLength(30);
  });

  it('appears at once when the target falls silent, and when it answers again', () => {
    const { line, written } = start(false);
    for (const silentMs of [0, 0, 1_000, 2_000, 0])
      line.show(progress({ recent: recent({ silentMs, ...(silentMs > 0 && noAnswers) }) }));
    expect(written.map((text) => text.includes('| NO RESPONSE FOR 1 s |'))).toEqual([false, true, false]);
  });

  it('appears at once when a threshold fails, the verdict turns bad or a step falls silent', () => {
    const { line, written } = start(false);
    const now = progress();
    const failing = liveRun(now, {
      thresholds: [{ text: 'p99 < 5ms', unit: 'ms', limit: 5, actual: 9, passed: false }],
    });
    const degraded = (reason: string) => liveRun(now, { verdict: { kind: 'degraded', reasons: [reason] } });
    const lives = [
      liveRun(now),
      failing,
      failing,
      degraded('1 lost'),
      degraded('2 lost'),
      withSilentStep(liveRun(now)),
    ];
    for (const live of [...lives, liveRun(now)]) line.show(now, () => live);
    expect(written.map((text) => text.replace(describeProgress(now), ''))).toEqual([
      '\n',
      ' | 1 OF 1 THRESHOLD FAILED SO FAR: p99 < 5ms\n',
      ' | DEGRADED SO FAR: 1 lost\n',
      ' | NO RESPONSE TO STEP buy: log in\n',
      '\n',
    ]);
  });

  it.each([{ CI: 'true' }, { TERM: 'dumb' }])('replaces the view on a terminal with %j', (environment) => {
    const { line, written } = start(true, environment);
    line.show(progress());
    expect(written).toEqual([`${describeProgress(progress())}\n`]);
  });
});

describe('the view on a terminal', () => {
  it('writes nothing if nothing has changed, unless the terminal was resized', () => {
    const { line, written, stream } = start(true, { CI: 'false' });
    line.show(progress());
    line.show(progress());
    expect(written).toHaveLength(1);
    stream.emit('resize');
    expect(written).toHaveLength(2);
  });

  it('takes all figures of a frame from the moment of its charts, and the state from the leader', () => {
    const { line, written } = start(true);
    const older = liveRun(progress({ recent: recent({ waiting: 80 }), requests: 1_111 }));
    const newer = progress({ recent: recent({ toMs: 11_000, waiting: 99 }), requests: 2_222, nodesFiring: 1 });
    line.show(newer, () => older);
    expect(written[0]).toMatch(/80 requests waiting[^]*1,111[^]*per second[^]*1 of 2 sending load/);
  });

  it('leaves out charts that are far behind, instead of showing old figures', () => {
    const { line, written } = start(true);
    const older = liveRun(progress({ recent: recent({ waiting: 80 }) }));
    line.show(progress({ recent: recent({ toMs: 16_000, waiting: 99 }) }), () => older);
    expect(written[0]).toContain('99 requests waiting');
    expect(written[0]).not.toContain('per second');
  });

  it('leaves the cursor visible after every write, so that even a killed process does', () => {
    const { line, written } = start(true);
    line.show(progress());
    line.say('a message');
    line.end();
    expect(written.filter((text) => text.lastIndexOf('\u001b[?25l') > text.lastIndexOf('\u001b[?25h'))).toEqual([]);
  });

  it('draws nothing after its end, and leaves no listener behind', () => {
    const before = process.listenerCount('exit') + process.listenerCount('SIGTSTP');
    const { line, written, stream } = start(true);
    line.show(progress());
    line.end();
    written.length = 0;
    stream.emit('resize');
    line.say('\u001b[2J');
    expect(written).toEqual(['\\u001b[2J\n']);
    expect(process.listenerCount('exit') + process.listenerCount('SIGTSTP')).toBe(before);
  });
});

it.each([
  [{ json: true }, ['a message\n']],
  [{ quiet: true }, []],
])('with %j, no progress appears', (options, expected) => {
  const { line, written } = start(true, {}, options);
  line.show(progress());
  line.say('a message');
  expect(written).toEqual(expected);
});
