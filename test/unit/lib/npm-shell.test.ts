import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { type ShellStatus, watchNpmShell } from '../../../node/src/lib/process/npm-shell.ts';

const npm = 10;
const shell = 11;

describe('watchNpmShell', () => {
  let parent: number;
  let status: ShellStatus | null;
  let resume: () => void;
  let stops: (string | null)[];
  let beforeNextLook: (() => void) | null;

  beforeEach(() => {
    vi.useFakeTimers();
    [parent, status, stops, beforeNextLook] = [shell, { parent: npm, sleeps: 1 }, [], null];
    watchNpmShell(shell, (signal) => stops.push(signal), {
      parent: () => {
        beforeNextLook?.();
        beforeNextLook = null;
        return parent;
      },
      readStatus: () => status,
      onResumed: (listener) => (resume = listener),
      nowMs: () => performance.now(),
    });
  });
  afterEach(() => void vi.useRealTimers());

  const sleepAgain = (): void => void (status = { parent: npm, sleeps: status!.sleeps + 1 });

  it('reports an interrupt that woke the shell, once', () => {
    vi.advanceTimersByTime(1_000);
    expect(stops).toEqual([]);
    sleepAgain();
    vi.advanceTimersByTime(300);
    sleepAgain();
    vi.advanceTimersByTime(1_000);
    expect(stops).toEqual(['SIGINT']);
  });

  it('reports that the shell or npm has ended', () => {
    vi.advanceTimersByTime(1_000);
    parent = 1;
    vi.advanceTimersByTime(300);
    expect(stops).toEqual([null]);
  });

  it('reports that npm has ended while its shell goes on', () => {
    status = { parent: 1, sleeps: 1 };
    vi.advanceTimersByTime(300);
    expect(stops).toEqual([null]);
  });

  it('does not take the first sleep of the shell for an interrupt', () => {
    vi.advanceTimersByTime(200);
    sleepAgain();
    vi.advanceTimersByTime(1_000);
    expect(stops).toEqual([]);
  });

  it('does not take a job that was stopped and continued for an interrupt', () => {
    vi.advanceTimersByTime(1_000);
    sleepAgain();
    resume();
    vi.advanceTimersByTime(1_000);
    expect(stops).toEqual([]);
  });

  // Node.js handles a signal only in the next turn of its event loop.
  it('lets a hangup be handled first, even if it ended the shell just before a check', () => {
    beforeNextLook = () => {
      parent = 1;
      setImmediate(() => stops.push('SIGHUP'));
    };
    vi.advanceTimersByTime(1_000);
    expect(stops).toEqual(['SIGHUP', null]);
  });

  it('does not take a job that was continued just before a check for an interrupt', () => {
    vi.advanceTimersByTime(1_100);
    beforeNextLook = () => {
      sleepAgain();
      setImmediate(resume);
    };
    vi.advanceTimersByTime(1_000);
    expect(stops).toEqual([]);
  });

  it('does not take a suspended machine for an interrupt', () => {
    vi.advanceTimersByTime(1_000);
    sleepAgain();
    vi.spyOn(performance, 'now').mockReturnValueOnce(performance.now() + 5_000);
    vi.advanceTimersByTime(200);
    expect(stops).toEqual([]);
  });

  it('only notices the end of the shell where there is no /proc', () => {
    status = null;
    vi.advanceTimersByTime(1_000);
    expect(stops).toEqual([]);
    parent = 1;
    vi.advanceTimersByTime(300);
    expect(stops).toEqual([null]);
  });
});
