import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { listener } from '../../examples/shop/http.ts';
import { createShop } from '../../examples/shop/shop.ts';
import { exitCodes } from '../../node/src/lib/exit-codes.ts';
import { blocksOf, withPorts } from './support/reader.ts';

// Runs the README's commands with the README's plan, against the shop.
const readme = readFileSync('README.md', 'utf8');
const blocks = blocksOf(readme.slice(readme.indexOf('## Write a plan')));
const [plan, script, result] = blocks.map(({ text }) => text) as [string, string, string];
const commands = script.trimEnd().split('\n');

let shop: Server;
let folder: string;
const port = (): number => (shop.address() as AddressInfo).port;
beforeAll(async () => {
  shop = createServer(listener(createShop(Math.random)));
  await once(shop.listen(0, '127.0.0.1'), 'listening');
  folder = mkdtempSync(join(tmpdir(), 'tutti-readme-'));
  // A busy machine must not fail the threshold.
  const lenient = plan.replace('< 500ms', '< 1m');
  writeFileSync(join(folder, 'plan.yaml'), withPorts(lenient, { 18080: port() }));
});
afterAll(() => {
  shop.close();
  rmSync(folder, { recursive: true });
});

/** Returns the lines of a summary without their figures. */
const wordsOf = (text: string): readonly string[] =>
  text.split('\n').map((line) => line.replaceAll(/ +\d(?:[\d.]|,\d)* ?(ms|s|m)?\b/g, '').replaceAll(/ +/g, ' '));

async function ended(command: string): Promise<{ readonly code: number | null; readonly text: string }> {
  const child = spawn('sh', ['-c', command.replace('plan.yaml', join(folder, 'plan.yaml'))], {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...process.env, METRICS_ADDR: 'none', NO_COLOR: '1' },
  });
  let text = '';
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding('utf8').on('data', (chunk: string) => (text += chunk));
  const [code] = (await once(child, 'close')) as [number | null];
  return { code, text };
}

describe('README.md', () => {
  it('begins with one line that tests a URL', { timeout: 200_000 }, async () => {
    const [line] = /^npx --no tutti run http.*/m.exec(readme)!;
    const report = join(folder, 'report.html');
    const { text } = await ended(withPorts(line, { 18080: port() }).replace('report.html', report));
    expect(text).toMatch(/(planned|iterations) +200\b/);
    expect(readFileSync(report, 'utf8')).toContain('/products');
  });

  it('has a plan of at most ten lines, and commands to run', () => {
    expect(plan.trimEnd().split('\n').length).toBeLessThanOrEqual(10);
    expect(commands.length).toBeGreaterThan(1);
  });

  it.each(commands)('%s', { timeout: 200_000 }, async (command) => {
    const { code, text } = await ended(command);
    // A busy machine may send some requests late, or skip some. The command has still worked, and says so.
    const late = /DEGRADED(?! SO FAR)/.test(text) ? exitCodes.nodesLost : exitCodes.generatorLimited;
    expect(code, text).toBe(/(DEGRADED|-LIMITED)(?! SO FAR)/.test(text) ? late : exitCodes.ok);
    if (!command.includes(' run ')) return;
    expect(text.match(/warning: skipping.*/g)).toEqual([expect.stringMatching(/pass --baseline$/)]);
    expect(text).toMatch(/(planned|iterations) +1,200\b/);
    // The README shows the result of a valid run, which ends with its headline and its verdict.
    const shown = wordsOf(result.trimEnd());
    expect(wordsOf(text)).toEqual(expect.arrayContaining(shown.slice(0, code === exitCodes.ok ? undefined : -2)));
  });

  it('mentions only scripts and files that exist', () => {
    const paths = [...readme.matchAll(/(?:scripts|examples|docs)\/[\w./-]*\w/g)].map((match) => match[0]);
    for (const path of new Set(paths)) expect(() => readFileSync(path), path).not.toThrow(/ENOENT/);
  });
});
