import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { openTarget } from '../integration/load/run/target.ts';
import { tutti } from './support/tutti.ts';

it('validate, try, run and its report have the same warnings, also for a large file', async () => {
  const target = await openTarget();
  const folder = mkdtempSync(join(tmpdir(), 'tutti-warnings-'));
  onTestFinished(() => target.close());
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [plan, result] = [join(folder, 'plan.yaml'), join(folder, 'result.json')];
  writeFileSync(
    join(folder, 'items.csv'),
    `name,price,text\n${`lamp,2,${'x'.repeat(5_000)}\n`.repeat(1_000)}Total,2000,\n`,
  );
  writeFileSync(
    plan,
    `version: '1.0'
config: { baseUrl: 'http://127.0.0.1:${target.port}', duration: 1s }
load: { model: rps, target: 2 }
setup: [{ request: { method: POST, path: /stock, body: '[1]' } }]
scenarios: [{ name: look, dataFile: { path: items.csv }, steps: [{ request: { method: GET, path: '/\${name}' } }] }]`,
  );
  const warningsIn = (text: string): unknown => text.match(/(?<=^warning:? +)\S.*/gm);
  const warnings = warningsIn((await tutti(['validate', plan])).stdout);
  expect(warnings).toEqual([expect.stringContaining('Content-Type'), expect.stringContaining('looks like totals')]);
  expect(JSON.parse((await tutti(['validate', plan, '--json'])).stdout)).toMatchObject({ warnings });
  expect(warningsIn((await tutti(['try', plan])).stderr)).toEqual(warnings);
  const run = await tutti(['run', plan, '--out', result, '--generators', '1', '--metrics-addr', 'none']);
  expect(warningsIn(run.stderr)).toEqual(warnings);
  expect(warningsIn(run.stdout)).toHaveLength(2);
  expect(JSON.parse(readFileSync(result, 'utf8'))).toMatchObject({ warnings });
}, 120_000);
