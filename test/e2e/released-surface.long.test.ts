import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { type Surface, surfaceOf } from './support/surface.ts';

/** The surface of 0.9.0, collected by the same function. A name may be added, and none may go. */
const released = JSON.parse(
  readFileSync(join(import.meta.dirname, 'support/released-surface.json'), 'utf8'),
) as Surface;

describe('what users of the previous release refer to by name', () => {
  let today: Surface;
  beforeAll(async () => void (today = await surfaceOf(join(import.meta.dirname, '../../node/bin/tutti'))));

  it.each(Object.keys(released) as (keyof Surface)[])('%s are all there', (kind) => {
    expect(released[kind].length).toBeGreaterThan(20);
    expect(released[kind].filter((name) => !today[kind].includes(name))).toEqual([]);
  });
});
