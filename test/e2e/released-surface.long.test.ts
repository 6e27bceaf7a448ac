import { join } from 'node:path';
import { expect, it } from 'vitest';
import { previousRelease, releaseOrSkip } from '../support/releases.ts';
import { type Surface, surfaceOf } from './support/surface.ts';

it('all names to which users of the previous release refer are still there', async (context) => {
  const released = await surfaceOf(await releaseOrSkip(context, previousRelease));
  const today = await surfaceOf(join(import.meta.dirname, '../../node/bin/tutti'));
  for (const kind of Object.keys(released) as (keyof Surface)[]) {
    expect(released[kind].length, kind).toBeGreaterThan(20);
    const lost = released[kind].filter((name) => !today[kind].includes(name));
    expect(lost, kind).toEqual([]);
  }
});
