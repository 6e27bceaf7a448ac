import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { allCommands } from '../../scripts/lib/pages/commands.ts';
import { Processes } from '../../scripts/lib/processes.ts';
import { freePorts } from '../support/ports.ts';
import { blocksOf, follow, readGuide, scriptOf } from './support/reader.ts';
import { tuttiPath } from '../support/tutti-path.ts';

// Follows the guides as a reader does, each in an empty folder.

const guides = readdirSync('docs/guides');
/** These need a browser and real applications, so test/apps/guides.long.test.ts follows them. */
const followedInApps = ['first-test.md', 'recipes.md', 'target-metrics.md'];

let folder: string;
let shop: Processes;
let ports: Readonly<Record<string, number>>;
beforeAll(async () => {
  const documented = ['18080', '7001', '7002', '7003', '8081', '8082', '8083'];
  ports = Object.fromEntries((await freePorts(documented.length)).map((port, index) => [documented[index]!, port]));
  folder = mkdtempSync(join(tmpdir(), 'tutti-guides-'));
  shop = new Processes(folder);
  const address = `127.0.0.1:${ports['18080']!}`;
  shop.start('shop', [tuttiPath, 'example', 'shop', `--port=${ports['18080']!}`]);
  await vi.waitFor(() => fetch(`http://${address}/health`), { timeout: 60_000 });
}, 90_000);
afterAll(async () => {
  await shop.kill('shop', 'SIGTERM');
  rmSync(folder, { recursive: true });
});

const followed = [
  [
    'flow-and-data.md',
    /ada@example\.com[^]*log in +2 +0 %([^]*log in +1 +0 %){2}[^]*passed +100 +stockLeft/,
    'report.html',
  ],
  ['reading-a-result.md', /client_error[^]*(NO CLEAR CHANGE|NOT JUDGED|NOT COMPARABLE|BETTER|WORSE):/, 'after.json'],
  ['ci.md', /2 of 2 thresholds passed/, 'comparison.md'],
  // A run that a busy machine has sent late says nothing of its baseline at its end.
  [
    'gate.md',
    /history of this machine has no pass[^]*(this run is accepted|INCONCLUSIVE)[^]*results has no pass/,
    'results',
  ],
  ['real-traffic.md', /iterations +6, 0 failed[^]*iterations +3, 0 failed[^]*random arrivals/, 'report.html'],
  ['many-machines.md', /(planned|iterations) +90\b/, 'report.html'],
] as const;

it.each(followed)('the commands of %s work', { timeout: 300_000 }, async (guide, expected, file) => {
  const cwd = mkdtempSync(join(folder, 'reader-'));
  expect(await follow(scriptOf(readGuide(guide), ports), cwd)).toMatch(expected);
  expect(existsSync(join(cwd, file))).toBe(true);
});

it('every other guide has no command to run', () => {
  const running = guides.filter((guide) => blocksOf(readGuide(guide)).some(({ isRun }) => isRun));
  expect(running).toEqual([...followed.map(([guide]) => guide), ...followedInApps].toSorted());
  expect(readGuide('flow-and-data.md')).toContain('tutti example shop\n');
});

it('every command and option that a guide names exists, also where it is not run', () => {
  const commands = allCommands();
  const flagsOf = (name: string): readonly (string | undefined)[] =>
    commands.get(name)!.options.map(({ long }) => long);
  const anyFlag = new Set([...commands.keys()].flatMap(flagsOf));
  const text = guides.map(readGuide).join('').replaceAll('\\\n', '');
  const code = text.match(/```[^]*?```|`[^`]+`/g)!.join('\n');
  const lines = [...code.matchAll(/(?<=^|^\w+=\S+ |`)(tutti (?:cloud |kube )?[a-z-]+)([^`\n]*)/gm)];
  expect(lines.map(([, name]) => name)).toContain('tutti cloud destroy');
  for (const [line, name, rest] of lines) {
    expect([...commands.keys()], line).toContain(name);
    for (const flag of rest!.match(/--[a-z-]+/g) ?? []) expect(flagsOf(name!), line).toContain(flag);
  }
  for (const flag of text.match(/(?<=`)--[a-z-]+/g)!) expect(anyFlag).toContain(flag);
});
