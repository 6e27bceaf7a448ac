import { expect, it } from 'vitest';
import { availableOrSkip } from '../support/available.ts';
import { type ProfileName, profiles } from '../support/docker/profiles.ts';
import { rehearse } from '../support/docker/rehearsal.ts';
import { buildTimeoutMs } from '../support/go-build.ts';
import { byDepth } from '../support/depth.ts';

const names = byDepth<ProfileName[]>({ all: ['consul'], soak: Object.keys(profiles) as ProfileName[] });
/** The first rehearsal may have to build tools and base images. */
const timeout = buildTimeoutMs + 600_000;

it.for(names)('docker-compose.yml works on a real engine with the profile %s', { timeout }, async (name, context) => {
  const lines: string[] = [];
  const say = (line: string): void => {
    lines.push(line);
    process.stdout.write(`${line}\n`);
  };
  await availableOrSkip(context, () => rehearse(name, say, new AbortController().signal));
  expect(lines.at(-1)).toBe('down: no container left');
});
