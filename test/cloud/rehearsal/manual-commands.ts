import { strict as assert } from 'node:assert';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** Returns a block of commands under a heading, by default the first. Throws if there is none. */
export function commandsUnder(heading: string, { page = 'README.md', block = 0 } = {}): string {
  const text = readFileSync(join(import.meta.dirname, '../../..', page), 'utf8');
  const section = text.split(/^##+ /m).find((one) => one.startsWith(`${heading}\n`)) ?? '';
  const commands = [...section.matchAll(/^```sh\n([^]*?)^```/gm)][block]?.[1];
  assert.ok(commands !== undefined, `${page} has no commands under "${heading}"`);
  return commands;
}
