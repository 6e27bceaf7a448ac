import { describe, expect, it } from 'vitest';
import { collectPlanFiles, parsePlan } from '../../../../node/src/load/parsing.ts';
import { filesNamedIn } from '../../../../node/src/load/plan/files/named-files.ts';
import type { PlanFiles } from '../../../../node/src/load/plan/plan-files.ts';

const planWith = (scenarios: readonly string[]) => `
version: '1.0'
config: { baseUrl: 'http://127.0.0.1', duration: 1s }
load: { model: rps, target: 1 }
scenarios: [${scenarios.map((keys, at) => `{ name: s${at}, ${keys} }`).join()}]
`;
const get = '[{ request: { method: GET, path: / } }]';
const proto = 'syntax = "proto3"; message M {} service S { rpc Get (M) returns (M); }';
const grpc = 'steps: [{ grpc: { proto: FILE, method: S/Get } }]';

function outcomeOf(text: string, files: PlanFiles) {
  const parsed = parsePlan(text, files);
  return parsed.ok ? 'valid' : parsed.problems.map(({ message }) => message).join();
}

async function fromDisk(text: string, disk: Record<string, string>) {
  const files = await collectPlanFiles((known) => filesNamedIn(text, known), {
    read: (path) => Promise.resolve(path in disk ? Buffer.from(disk[path]!) : null),
    summarize: () => Promise.resolve(null),
  });
  return outcomeOf(text, files);
}

describe.each([
  ['steps.yaml', get, 'steps: [{ include: FILE }]'],
  ['rows.csv', 'id\n1', `dataFile: { path: FILE }, steps: ${get}`],
  ['body.bin', 'a', 'steps: [{ request: { method: POST, path: /, bodyFile: FILE } }]'],
  ['body.txt', 'a', 'steps: [{ request: { method: POST, path: /, bodyTemplate: FILE } }]'],
  ['shop.proto', proto, grpc],
])('%s', (name, content, scenario) => {
  const naming = (...folders: string[]) => planWith(folders.map((folder) => scenario.replace('FILE', folder + name)));

  it('does not replace a missing file of its name', async () => {
    const disk = { [name]: content, [`admin/${name}`]: content };
    expect(await fromDisk(naming('admin/', ''), disk)).toBe('valid');
    expect(await fromDisk(naming('admn/', ''), disk)).toContain('no such file');
  });

  it('stands for only one path if a form has sent it without its folder', () => {
    const sent = { [name]: btoa(content) };
    expect(outcomeOf(naming('a/', './a/'), sent)).toBe('valid');
    expect(outcomeOf(naming('a/', 'b/'), sent)).toContain('no such file');
  });
});

it('an imported module does not replace a missing one', async () => {
  const disk = { 'main.js': 'import "./libb/sign.js"; import "./sign.js";', 'sign.js': '' };
  expect(await fromDisk(`${planWith([`steps: ${get}`])}code: main.js`, disk)).toContain('no such file');
});

it('an imported .proto file does not replace a missing one', async () => {
  const text = planWith(['main.proto', 'v2/shop.proto'].map((path) => grpc.replace('FILE', path)));
  const disk = { 'main.proto': 'syntax = "proto3"; import "shop.proto";', 'shop.proto': proto };
  expect(await fromDisk(text, disk)).toContain('no such file');
});
