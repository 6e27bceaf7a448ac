import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { followFile } from '../../../../node/src/api-server/desired-state/follow-file.ts';
import { DesiredStateStore } from '../../../../node/src/api-server/desired-state/store.ts';
import { silentLog } from '../../../../node/src/lib/log.ts';
import { waitFor } from '../../../../scripts/lib/wait-for.ts';
import { ManualClock } from '../../../support/manual-clock.ts';

let directory: string;
let path: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'tutti-desired-'));
  path = join(directory, 'desired-state.json');
});
afterEach(() => rmSync(directory, { recursive: true }));

describe('the store of the desired state', () => {
  it('begins with three nodes, and keeps changes', () => {
    const store = new DesiredStateStore(path);
    expect([store.isNew, store.current]).toEqual([true, { numberReplicas: 3, runningSince: null }]);
    expect(store.change({ numberReplicas: 5 })).toEqual({ numberReplicas: 5, runningSince: null });
    store.change({ runningSince: '2026-01-31T12:00:00.000Z' });
    const again = new DesiredStateStore(path);
    expect(again.current).toEqual({ numberReplicas: 5, runningSince: '2026-01-31T12:00:00.000Z' });
    expect(again.isNew).toBe(false);
  });

  it('names a damaged file, and does not replace it', () => {
    writeFileSync(path, '{"numberRep');
    expect(() => new DesiredStateStore(path)).toThrow(`${path} does not contain a desired state`);
    expect(readFileSync(path, 'utf8')).toBe('{"numberRep');
  });

  it('keeps the old state if the new one cannot be written', () => {
    const store = new DesiredStateStore(path);
    mkdirSync(`${path}.new`);
    expect(() => store.change({ numberReplicas: 5 })).toThrow(`cannot write ${path} (EISDIR)`);
    expect(store.current.numberReplicas).toBe(3);
  });
});

describe('a file that people edit', () => {
  const clock = new ManualClock();
  const errors: string[] = [];
  const log = { ...silentLog, error: (_fields: object, message: string) => void errors.push(message) };
  const edited = (): string => join(directory, 'desired.yaml');
  const follow = (store: DesiredStateStore): ReturnType<typeof followFile> =>
    followFile({ path: edited(), store, most: 64, clock, unixMs: Date.now, log });
  /** Lets the file be read until the condition holds. */
  const until = (what: string, holds: () => boolean): Promise<boolean> =>
    waitFor(what, 20_000, () => {
      clock.advance(5_000);
      return holds();
    });

  it('changes the state when it changes, but does not undo a later change at a restart', async () => {
    const store = new DesiredStateStore(path);
    writeFileSync(edited(), 'numberReplicas: 4');
    const stop = await follow(store);
    expect(store.current.numberReplicas).toBe(4);
    writeFileSync(edited(), 'numberReplicas: 5');
    await until('five nodes', () => store.current.numberReplicas === 5);
    void stop();
    store.change({ numberReplicas: 6 });
    const again = new DesiredStateStore(path);
    void (await follow(again))();
    expect(again.current.numberReplicas).toBe(6);
  });

  it('may be in UTF-16, as PowerShell writes it, but in no legacy code page', async () => {
    const store = new DesiredStateStore(path);
    writeFileSync(edited(), '\ufeffnumberReplicas: 4\r\n', 'utf16le');
    void (await follow(store))();
    expect(store.current.numberReplicas).toBe(4);
    writeFileSync(edited(), '# f\u00fcnf\nnumberReplicas: 5', 'latin1');
    await expect(follow(new DesiredStateStore(join(directory, 'new.json')))).rejects.toMatchObject({
      message: expect.stringContaining('this is not UTF-8 text') as string,
    });
  });

  it('leaves the last good state when it is bad, and says why', async () => {
    errors.length = 0;
    const store = new DesiredStateStore(path);
    writeFileSync(edited(), 'numberReplicas: 4');
    const stop = await follow(store);
    writeFileSync(edited(), 'numberReplicas: many');
    await until('an error', () => errors.length > 0);
    expect(errors[0]).toContain(`${edited()}: numberReplicas must be a whole number`);
    expect(errors[0]).toContain('keeping the last desired state, with 4 nodes');
    expect(store.current.numberReplicas).toBe(4);
    void stop();
  });

  it('must be good at the very first start, but not later', async () => {
    const store = new DesiredStateStore(path);
    await expect(follow(store)).rejects.toMatchObject({
      code: 'SETTINGS_INVALID',
      message: expect.stringContaining(`API_SERVER_DESIRED_STATE: cannot read ${edited()} (ENOENT)`) as string,
    });
    store.change({ numberReplicas: 2 });
    const stop = await follow(store);
    writeFileSync(edited(), 'numberReplicas: 1');
    await until('one node', () => store.current.numberReplicas === 1);
    void stop();
  });
});
