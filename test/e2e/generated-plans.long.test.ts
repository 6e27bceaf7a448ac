import { once } from 'node:events';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { checkRun } from '../simulation/plans/checks/report.ts';
import { generatePlan } from '../simulation/plans/generate/plan.ts';
import { Target } from '../simulation/plans/target.ts';
import { write } from '../simulation/plans/write.ts';
import { byDepth } from '../support/depth.ts';
import { clusterForTest } from './support/for-test.ts';
import { tutti } from './support/tutti.ts';

/** On a busy machine, these would change what is sent. */
const dependOnTime = ['rates', 'timestamps', 'durations', 'silent', 'expiry', 'stops'];
const needSettings = ['secrets', 'regions'];

async function listen(target: Target): Promise<string> {
  const server = createServer((socket) => socket.on('data', target.accept(socket)).on('error', () => socket.destroy()));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Returns whether the plan has run. Some drawn plans have a mistake that tutti refuses, which the simulation judges. */
async function checkCommand(command: readonly string[], seed: number, directory: string): Promise<boolean> {
  const plan = generatePlan(seed, [...dependOnTime, ...needSettings]);
  const target = new Target(plan);
  target.origins = { home: await listen(target), away: await listen(target) };
  const { text, files, overrides } = write(plan, target.origins.home, true, target.origins.away);
  const folder = mkdtempSync(join(directory, 'plan-'));
  for (const [name, content] of Object.entries({ ...files, 'plan.yaml': text }))
    writeFileSync(join(folder, name), content);
  const out = join(folder, 'result.json');
  const options = [...overrides.flatMap((each) => ['--var', each.join('=')]), '--out', out];
  const { stderr } = await tutti([...command, join(folder, 'plan.yaml'), ...options], { GENERATORS: '2' });
  const isRefused = stderr.includes('no load was sent');
  expect(target.exchanges.length === 0, stderr).toBe(isRefused);
  if (isRefused) return false;
  const outcome = { exchanges: target.exchanges, report: JSON.parse(readFileSync(out, 'utf8')) as RunReport };
  expect(() => checkRun(plan, outcome, Infinity, Infinity), `${command[0]!}, seed ${seed}`).not.toThrow();
  return true;
}

/** The soak's plans take two minutes alone, and over five beside other clusters. */
const timeout = 900_000;

it('the real command and a real cluster send what the model says for generated plans', { timeout }, async () => {
  const cluster = await clusterForTest(3);
  for (const { id } of cluster.members) cluster.startNode(id);
  await cluster.formed();
  const commands = [['run'], ['submit', '--wait', '--node', cluster.members[0]!.api]];
  const wanted = byDepth({ all: 3, soak: 8 });
  let ran = 0;
  for (let seed = 1; ran < wanted && seed <= 2 * wanted; seed++) {
    const [alone, submitted] = await Promise.all(commands.map((each) => checkCommand(each, seed, cluster.directory)));
    expect(submitted, `both commands accept or refuse seed ${seed}`).toBe(alone);
    if (alone) ran++;
  }
  expect(ran).toBe(wanted);
});
