import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest';
import { exitCodes } from '../../node/src/lib/exit-codes.ts';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { expectCompleted } from './support/completed-run.ts';
import { planFile } from './support/plan-file.ts';
import { Started } from './support/started.ts';
import { tutti } from './support/tutti.ts';
import { tuttiPath } from '../support/tutti-path.ts';

const directory = mkdtempSync(join(tmpdir(), 'tutti-setup-'));
let seen: string[] = [];
const server = createServer(({ method, url }, response) => {
  seen.push(`${method} ${url}`);
  response.writeHead(url === '/tenants/closed' ? 403 : 200).end('{"id":12345678901234567890}');
});
beforeAll(() => once(server.listen(0, '127.0.0.1'), 'listening'));
beforeEach(() => void (seen = []));
afterAll(() => {
  server.closeAllConnections();
  server.close();
  rmSync(directory, { recursive: true, force: true });
});

function command(iterations: number, ...options: readonly string[]): readonly string[] {
  const text = `version: "1.0"
config: { baseUrl: "http://127.0.0.1:9" }
load: { model: concurrent, iterations: ${iterations} }
setup:
  - name: open
    request: { method: POST, path: "/tenants/\${tenant}" }
    extract: [{ type: jsonPath, name: id, jsonPath: $.id }]
scenarios: [{ name: s, steps: [{ request: { method: GET, path: "/\${id}/\${iteration}" } }] }]
teardown:
  - request: { method: DELETE, path: "/\${id}" }
`;
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const common = ['--json', '--metrics-addr', 'none', '--generators', '2', '--base-url', url];
  return ['run', planFile(directory, text), ...common, ...options];
}

it('runs the setup, each iteration and the teardown once, and counts only the iterations', async () => {
  const report = expectCompleted(await tutti(command(3_000, '--var', 'tenant=007')));
  expect([seen.shift(), seen.pop()]).toEqual(['POST /tenants/007', 'DELETE /12345678901234567890']);
  expect(seen.sort()).toEqual(Array.from({ length: 3_000 }, (_, at) => `GET /12345678901234567890/${at}`).sort());
  expect(report).toMatchObject({ totals: { requests: 3_000 }, teardown: { state: 'succeeded' } });
});

it('a failed setup says why, and nothing follows it', async () => {
  const { code, stdout } = await tutti(command(5, '--var', 'tenant=closed'));
  expect((JSON.parse(stdout) as RunReport).run.ended).toMatch(/^the setup failed: step "open".*status 403/);
  expect([code, seen]).toEqual([exitCodes.aborted, ['POST /tenants/closed']]);
});

it('says that the teardown after a failed setup may have left something', async () => {
  const [run, file, , ...options] = command(5, '--var', 'tenant=a');
  const closed = '  - request: { path: /tenants/closed }\nscenarios:';
  const text = readFileSync(file!, 'utf8').replace('scenarios:', closed);
  const { code, stdout } = await tutti([run!, planFile(directory, text), ...options]);
  expect(stdout).toContain("the teardown ran only the steps that use the setup's values");
  expect([code, seen.at(-1)]).toEqual([exitCodes.aborted, 'DELETE /12345678901234567890']);
});

it('the teardown follows Ctrl-C', async () => {
  const started = new Started([tuttiPath, ...command(100_000, '--var', 'tenant=a', '--rate', '5')]);
  onTestFinished(() => started.killGroup());
  while (seen.length < 2) await once(server, 'request');
  started.signalGroup('SIGINT');
  expect(await started.closed).toBe(exitCodes.stopped);
  expect(seen.at(-1)).toBe('DELETE /12345678901234567890');
});
