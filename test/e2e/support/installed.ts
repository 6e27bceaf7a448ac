import { execFile } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { afterAll, beforeAll, expect } from 'vitest';
import { listener } from '../../../examples/shop/http.ts';
import { serveLive } from '../../../examples/shop/live.ts';
import { createShop } from '../../../examples/shop/shop.ts';
import { withoutSettings } from '../../../scripts/lib/processes.ts';
import { byDepth } from '../../support/depth.ts';
import { memoryFolder } from '../../support/memory-folder.ts';
import { findNodeRelease } from '../../support/node-release.ts';
import { fetchPage } from '../../support/page-files.ts';
import { freePortRange } from '../../support/ports.ts';
import { TestCluster } from './cluster.ts';
import { expectCompleted } from './completed-run.ts';
import type { Ended } from './tutti.ts';

export const repository = join(import.meta.dirname, '../../..');
/** The oldest Node.js 20 and 22 that an installed tutti supports, and the project's own. */
export const versions = ['20.20.0', '22.3.0', process.versions.node];
/** The library also runs without `process.getBuiltinModule`, which the command needs. */
export const libraryVersions = [...versions, '22.2.0'];
export const oldest = versions[0]!;
export const installTimeoutMs = 600_000;

export let directory: string;
let target: Server;
export let baseUrl: string;
export let plan: string;

interface Where {
  readonly cwd?: string;
  readonly nodeVersion?: string;
  readonly variables?: Readonly<Record<string, string>>;
}

/** Runs a command with this Node.js on the PATH, and without the variables of this test runner. */
export function ended(command: string, args: readonly string[], where: Where): Promise<Ended> {
  const { cwd = directory, nodeVersion = '', variables } = where;
  const env = { ...environment(nodeVersion), TMPDIR: memoryFolder(), ...variables };
  return new Promise((resolve) => {
    const child = execFile(command, args, { cwd, env, timeout: installTimeoutMs }, (_error, stdout, stderr) =>
      resolve({ code: child.exitCode, stdout, stderr }),
    );
  });
}

/** Expects a command to succeed, and returns its standard output. */
export async function run(command: string, args: readonly string[], where: Where = {}): Promise<string> {
  const { code, stdout, stderr } = await ended(command, args, where);
  expect(code, `${command} ${args.join(' ')}\n${stdout}${stderr}`).toBe(0);
  return stdout;
}

/** npm passes its settings on to the processes it starts. Those of this clone must not apply to another folder. */
export function environment(nodeVersion: string): NodeJS.ProcessEnv {
  const own = Object.entries(withoutSettings(process.env)).filter(
    ([name]) => !/^npm_(?!config_registry)|^NODE_(?!EXTRA_CA_CERTS)/i.test(name),
  );
  const path = (process.env['PATH'] ?? '').split(delimiter).filter((folder) => !folder.startsWith(repository));
  return { ...Object.fromEntries(own), PATH: [...nodeFolder(nodeVersion), ...path].join(delimiter), NO_COLOR: '1' };
}

const nodeFolders = new Map([[process.versions.node, dirname(process.execPath)]]);
const nodeFolder = (version: string): readonly string[] => (version === '' ? [] : [nodeFolders.get(version)!]);

export function emptyProject(name: string): string {
  const folder = join(directory, name);
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ name: 'consumer', type: 'module' }));
  return folder;
}

/** Gives the calling file a folder, a target, a plan for it, and each Node.js of `libraryVersions`. */
export function useInstallFolder(): void {
  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'tutti-install-'));
    target = createServer(listener(createShop(() => 0.5)));
    serveLive(target);
    await new Promise<void>((resolve) => target.listen(0, '127.0.0.1', resolve));
    baseUrl = `http://127.0.0.1:${(target.address() as AddressInfo).port}`;
    plan = join(directory, 'plan.yaml');
    writeFileSync(
      plan,
      `version: "1.0"
config: { baseUrl: "${baseUrl}", duration: 2s }
load: { model: rps, target: 10 }
scenarios:
  - name: one
    steps: [{ request: { method: GET, path: /products } }]
`,
    );
    for (const version of libraryVersions.filter((each) => !nodeFolders.has(each)))
      nodeFolders.set(version, await findNodeRelease(`linux-${process.arch}`, version));
  }, installTimeoutMs);

  afterAll(() => {
    target.close();
    rmSync(directory, { recursive: true });
  });
}

export async function expectToRun(program: string, nodeVersion: string): Promise<void> {
  const alone = ['run', plan, '--metrics-addr', 'none', '--generators', '1', '--json'];
  expect(expectCompleted(await ended(program, alone, { nodeVersion })).books.planned).toBe(20);
}

/** Checks `tutti run`, and two nodes with a secret that run a plan together and serve the live page. */
export async function expectToWork(program: string, nodeVersion: string): Promise<void> {
  await expectToRun(program, nodeVersion);
  const cluster = await TestCluster.prepare(2);
  const [path] = nodeFolder(nodeVersion);
  try {
    const variables = path === undefined ? {} : { PATH: `${path}${delimiter}${process.env['PATH'] ?? ''}` };
    for (const { id } of cluster.members)
      cluster.startNode(id, {}, { ...variables, CLUSTER_SECRET: 'the secret of this cluster' }, program);
    await cluster.formed();
    const node = `http://${cluster.members[0]!.api}`;
    const report = expectCompleted(
      await ended(program, ['submit', plan, '--wait', '--json', '--node', node], { nodeVersion }),
    );
    expect(report.books).toMatchObject({ planned: 20, balanced: true });
    expect(report.nodes).toHaveLength(2);
    expect([...(await fetchPage(node)).keys()]).toContain('/page/packages/uplot.js');
    expect((await fetch(`${node}/page/web/history-page.js`)).status).toBe(200);
  } finally {
    await cluster.stop();
  }
}

/** Checks, compiles and runs the program of docs/consensus/README.md with each compiler, as a user would. */
export async function expectLibraryToWork(project: string, nodeVersions: readonly string[]): Promise<void> {
  copyFileSync(join(repository, 'examples/key-value/five-minutes.ts'), join(project, 'counter.ts'));
  copyFileSync(join(import.meta.dirname, 'embedding-program.ts'), join(project, 'embedding.ts'));
  const options = [
    '--strict',
    '--module',
    'nodenext',
    '--target',
    'es2022',
    '--outDir',
    'built',
    'counter.ts',
    'embedding.ts',
  ];
  for (const compiler of byDepth({ all: ['typescript-native'], soak: ['typescript', 'typescript-native'] })) {
    await run(process.execPath, [join(repository, 'node_modules', compiler, 'bin/tsc'), ...options], { cwd: project });
  }
  for (const nodeVersion of nodeVersions) {
    const ports = String(await freePortRange(3));
    expect(await run('node', ['built/counter.js', ports], { cwd: project, nodeVersion })).toContain('makes 42');
    const printed = await run('node', ['built/embedding.js', ports], { cwd: project, nodeVersion });
    expect(JSON.parse(printed)).toEqual({ total: 1, reason: 'notStarted', isRetryable: true });
  }
}
