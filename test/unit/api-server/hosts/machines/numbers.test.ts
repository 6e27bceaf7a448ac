import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { Numbers } from '../../../../../node/src/api-server/hosts/machines/machine-provider.ts';

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'tutti-numbers-'));
});
afterEach(() => rmSync(directory, { recursive: true }));

it('counts on after a restart, and above the numbers that are used', () => {
  const file = join(directory, 'last');
  expect(new Numbers(file).next([])).toBe(1);
  const numbers = new Numbers(file);
  expect([numbers.next([]), numbers.next([7, 3]), numbers.next([])]).toEqual([2, 8, 9]);
});

it('refuses a file that contains something else, and names it', () => {
  const file = join(directory, 'last');
  writeFileSync(file, 'seven');
  expect(() => new Numbers(file)).toThrow(`${file} must contain the number of the last host`);
  expect(() => new Numbers(join(file, 'last'))).toThrow('ENOTDIR');
  expect(() => new Numbers(join(directory, 'none', 'last')).next([])).toThrow('ENOENT');
});
