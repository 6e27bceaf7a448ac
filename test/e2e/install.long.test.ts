import { once } from 'node:events';
import { cpSync, existsSync, globSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { delimiter, dirname, join } from 'node:path';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { byDepth } from '../support/depth.ts';
import { parse } from 'yaml';
import { version as ownVersion } from '../../node/src/cli/version.ts';
import { serveCatalog } from '../../examples/shop/grpc.ts';
import { FakeGoogleCloud } from '../support/cloud/fake-google-cloud.ts';
import { freePorts } from '../support/ports.ts';
import { availableOrSkip } from '../support/available.ts';
import { Sandbox } from '../apps/support/application.ts';
import { lendBook, startDjango } from '../apps/support/django.ts';
import { record } from '../apps/support/describe-import.ts';
import { deadLinks } from '../unit/docs/links.ts';
import { TestCluster } from './support/cluster.ts';
import { expectCompleted } from './support/completed-run.ts';
import type { Ended } from './support/tutti.ts';
import {
  baseUrl,
  directory,
  emptyProject,
  ended,
  environment,
  expectLibraryToWork,
  expectToRun,
  expectToWork,
  installTimeoutMs,
  oldest,
  plan,
  repository,
  run,
  useInstallFolder,
  libraryVersions,
  versions,
} from './support/installed.ts';
import { planFile } from './support/plan-file.ts';
import { follow, readGuide, scriptOf } from './support/reader.ts';

useInstallFolder();

let tarball: string;
beforeAll(async () => {
  const [packed] = JSON.parse(
    await run('npm', ['pack', '--json', '--silent', '--pack-destination', directory], { cwd: repository }),
  ) as [{ readonly filename: string }];
  tarball = join(directory, packed.filename);
}, installTimeoutMs);

/** Returns the plans whose steps and expressions need the packages that the bundle loads on demand, each with its target. */
function plansWithPackages(catalog: string): readonly (readonly [string, string])[] {
  const examples = join(directory, 'examples');
  cpSync(join(repository, 'examples'), examples, { recursive: true });
  const proto = join(examples, 'data/catalog.proto');
  const imports = ['api', 'type', 'source_context'].map((name) => `import "google/protobuf/${name}.proto";\n`);
  writeFileSync(proto, readFileSync(proto, 'utf8') + imports.join(''));
  const fake = readFileSync(plan, 'utf8').replace('/products', `"/search?q=\${fake('word')}"`);
  writeFileSync(join(examples, 'fake.yaml'), fake);
  const ofShop = readdirSync(examples).filter((name) => /^(login|chat|fake|web)/.test(name));
  return [...ofShop.map((name) => [join(examples, name), baseUrl] as const), [join(examples, 'grpc.yaml'), catalog]];
}

describe('installed from its tarball', () => {
  let project: string;
  let installed: string;
  let tutti: string;
  let installation: Ended;
  beforeAll(async () => {
    project = emptyProject('local');
    installed = join(project, 'node_modules/tutti');
    tutti = join(project, 'node_modules/.bin/tutti');
    installation = await ended('npm', ['install', '--loglevel=warn', tarball], { cwd: project, nodeVersion: oldest });
    expect(installation.code, installation.stderr).toBe(0);
  }, installTimeoutMs);

  it('takes at most 38 MB, without a warning, an install script, or any package but types', async () => {
    expect(installation.stderr).toBe('');
    const lock = readFileSync(join(project, 'package-lock.json'), 'utf8');
    expect(lock).not.toContain('hasInstallScript');
    expect(lock.match(/(?<="node_modules\/)[^"]+/g)).toEqual(['@types/node', 'tutti', 'undici-types']);
    expect(Number.parseInt(await run('du', ['-sk', join(project, 'node_modules')])) * 1024).toBeLessThan(38e6);
  });

  it('tutti has its README and licence, and neither tests nor the Pulumi program', () => {
    expect(readdirSync(installed).sort()).toEqual([
      'ARCHITECTURE.md',
      'CHANGELOG.md',
      'LICENSE',
      'README.md',
      'SECURITY.md',
      'docs',
      'examples',
      'node',
      'package.json',
      'proto',
    ]);
    // Of the source, it has only the schemas that the manual links to.
    expect(globSync('node/{*,src/*}', { cwd: installed }).sort()).toEqual([
      'node/bin',
      'node/dist',
      'node/src',
      'node/src/load',
    ]);
  });

  it('has the whole manual where its help says, and the schema where a new plan says', async () => {
    const [, manual = ''] = /manual.* is in (.*)/.exec(await run(tutti, ['--help'])) ?? [];
    expect(manual).toMatch(/node_modules\/tutti\/docs$/);
    await run('diff', ['-r', manual, join(repository, 'docs')]);
    await run(tutti, ['init', `${baseUrl}/products`, '--out', 'first.yaml'], { cwd: project, nodeVersion: oldest });
    expect(readFileSync(join(project, 'first.yaml'), 'utf8')).toContain('=node_modules/tutti/docs/plan.schema.json\n');
    await run(tutti, ['try', 'first.yaml'], { cwd: project, nodeVersion: oldest });
  });

  it('its manual has no dead link', () => {
    const pages = globSync(['*.md', '{docs,examples}/**/*.md'], { cwd: installed }).map((page) =>
      join(installed, page),
    );
    expect(pages.length).toBeGreaterThan(50);
    expect(pages.flatMap((page) => deadLinks(page, readFileSync(page, 'utf8')))).toEqual([]);
  });

  /** Returns an empty folder, and a PATH with the installed command and the oldest Node.js. */
  async function readerForTest(): Promise<{ readonly sandbox: Sandbox; readonly PATH: string }> {
    const sandbox = new Sandbox((await freePorts(1))[0]!);
    onTestFinished(() => sandbox.remove());
    return { sandbox, PATH: dirname(tutti) + delimiter + environment(oldest).PATH! };
  }

  it('flow-and-data.md works without a clone', { timeout: installTimeoutMs }, async () => {
    const { sandbox, PATH } = await readerForTest();
    sandbox.serve('shop', [tutti, 'example', 'shop', `--port=${sandbox.port}`], { PATH });
    await sandbox.untilServing('/health');
    const script = scriptOf(readGuide('flow-and-data.md'), { 18080: sandbox.port });
    expect(await follow(script, sandbox.folder, { PATH })).toMatch(/passed +100 +stockLeft/);
    await sandbox.stop('shop');
    await expect(fetch(sandbox.url)).rejects.toThrow('fetch failed');
  });

  it('first-test.md works without a clone', { timeout: installTimeoutMs, tags: 'soak' }, async (context) => {
    const { sandbox, PATH } = await readerForTest();
    const count = await availableOrSkip(context, async () => {
      const started = await startDjango(sandbox, { installsItself: true, tutti });
      await record(lendBook, sandbox.url, sandbox.path('visit.har'), 'minimal');
      return started;
    });
    const script = scriptOf(readGuide('first-test.md'), {})
      .replace(' --replay', ' --replay --yes')
      .replace('--duration 3m', '--duration 2s');
    const printed = await follow(script, sandbox.folder, { PATH });
    // The recording and `tutti try` are a visit each, and so is each attempt of the replay. The last has two users.
    const visits =
      3 + printed.match(/^Attempt \d/gm)!.length + Number(/^iterations +(\d+), 0 failed/m.exec(printed)![1]);
    expect(count()).toEqual({ books: visits, lent: visits, changes: visits });
    await sandbox.stop('django');
    await expect(fetch(sandbox.url)).rejects.toThrow('fetch failed');
  });

  it('has the licence of each package that it contains', () => {
    const licences = readFileSync(join(installed, 'node/dist/LICENSES.txt'), 'utf8');
    const manifest = readFileSync(join(repository, 'node/package.json'), 'utf8');
    const { dependencies } = JSON.parse(manifest) as { readonly dependencies: Readonly<Record<string, string>> };
    for (const [name, version] of Object.entries(dependencies)) expect(licences).toContain(`= ${name} ${version} `);
    expect(licences).toContain(readFileSync(join(repository, 'node_modules/tldts/LICENSE'), 'utf8').trim());
  });

  it('the project keeps its own Node.js', () => {
    expect(existsSync(tutti)).toBe(true);
    expect(existsSync(join(project, 'node_modules/.bin/node'))).toBe(false);
  });

  it.each(byDepth({ all: versions.slice(0, 1), soak: [...versions] }))(
    'tutti runs on Node.js %s, alone and as a cluster',
    async (version) => {
      await expectToWork(tutti, version);
    },
  );

  it('tutti/consensus has types, and runs on each Node.js', async () => {
    await expectLibraryToWork(project, libraryVersions);
  });

  it('tutti/code has types, and code in TypeScript runs on each Node.js', async () => {
    writeFileSync(join(project, 'path.ts'), `export enum Path { products = 'products' }`);
    writeFileSync(
      join(project, 'helpers.ts'),
      `import { setTimeout } from 'node:timers/promises';
      import type { Context } from 'tutti/code';
      const { Path } = await import('./path.js');
      export const pathOf = (_: object, { state, signal }: Context<{ path: string }>) =>
        setTimeout(5, (state.path ??= Path.products), { signal });
      export const leak = () => void Promise.reject(new Error('lost'));`,
    );
    const compiler = join(repository, 'node_modules/typescript-native/bin/tsc');
    await run(
      process.execPath,
      [compiler, '--strict', '--noEmit', '--module', 'nodenext', '--types', 'node', 'helpers.ts'],
      { cwd: project },
    );
    const file = planFile(
      project,
      `version: "1.0"
config: { baseUrl: "${baseUrl}", duration: 5m }
load: { model: concurrent, users: 1, iterations: 3 }
code: helpers.ts
scenarios:
  - name: s
    steps: [{ call: pathOf, as: path }, { request: { method: GET, path: "/\${path}" } }, { call: leak, measured: true }]`,
    );
    const reason = 'leak (helpers.ts, line 6): lost';
    for (const nodeVersion of versions) {
      const args = ['run', file, '--allow-code', '--metrics-addr', 'none', '--json'];
      const { stdout, stderr } = await ended(tutti, args, { nodeVersion });
      expect(stdout, stderr).toContain(reason);
      expect(JSON.parse(stdout)).toMatchObject({ scenarios: [{ steps: [{ statuses: { 200: 3 } }, { failed: 3 }] }] });
    }
    expect((await ended(tutti, ['try', file, '--allow-code'], { nodeVersion: oldest })).stdout).toContain(reason);
  });

  it.each(versions)(
    'files and responses in code pages arrive as their characters on Node.js %s',
    async (nodeVersion) => {
      const euro = '\x80 5 \x92';
      const japan = '\x93\xfa\x96\x7b';
      const received: unknown[] = [];
      const target = createServer((request, response) => {
        received.push(Object.fromEntries(new URL(request.url!, baseUrl).searchParams));
        response.setHeader('content-type', 'text/plain; charset=shift_jis').end(`<${japan}>`, 'latin1');
      }).listen(0, '127.0.0.1');
      onTestFinished(() => void target.close());
      await once(target, 'listening');
      writeFileSync(join(project, 'small.csv'), `text\r\n${euro}\r\n`, 'latin1');
      writeFileSync(join(project, 'asian.csv'), `text\r\n${japan}\r\n`, 'latin1');
      // A file of more than 4 MiB does not travel with the plan, so the generator decodes it.
      writeFileSync(
        join(project, 'large.csv'),
        `text,rest\r\n${`${euro},${'x'.repeat(999)}\r\n`.repeat(5000)}`,
        'latin1',
      );
      const file = planFile(
        project,
        `version: "1.0"
config: { baseUrl: "http://127.0.0.1:${(target.address() as AddressInfo).port}", duration: 5m }
load: { model: concurrent, users: 1, iterations: 1 }
data:
  small: { path: small.csv, encoding: windows-1252 }
  large: { path: large.csv, encoding: windows-1252 }
  asian: { path: asian.csv, encoding: shift_jis }
scenarios:
  - name: s
    steps:
      - request: { method: GET, path: /, queryParams: { small: "\${small.text}", large: "\${large.text}", asian: "\${asian.text}" } }
        extract: [{ type: regex, name: answer, regex: "<(.*)>" }]
      - request: { method: GET, path: /, queryParams: { answer: "\${answer}" } }`,
      );
      const args = ['run', file, '--metrics-addr', 'none', '--generators', '1', '--json'];
      expectCompleted(await ended(tutti, args, { nodeVersion }));
      expect(received).toEqual([{ small: '€ 5 ’', large: '€ 5 ’', asian: '日本' }, { answer: '日本' }]);
    },
  );

  it('a run on the oldest Node.js exits as stopped when its terminal closes', async () => {
    const script = `import os, pty, sys
pid, terminal = pty.fork()
if pid == 0: os.execv(sys.argv[1], sys.argv[1:])
shown = b''
while b'running' not in shown: shown += os.read(terminal, 4096)
os.close(terminal)
print(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]))`;
    const args = ['-c', script, tutti, 'run', plan, '--duration=1m', '--metrics-addr=none', '--generators=1'];
    // A test runner under nohup(1) would pass that on.
    expect(await run('env', ['--default-signal=HUP', 'CI=1', 'python3', ...args], { nodeVersion: oldest })).toBe(
      '105\n',
    );
  });

  it('every chunk loads', async () => {
    const script = `for (const name of fs.readdirSync('.')) if (name.endsWith('.js')) await import('./' + name);`;
    const args = ['--input-type=module', '--eval', `import fs from 'node:fs'; ${script}`];
    await run('node', args, { cwd: join(installed, 'node/dist/chunks'), nodeVersion: oldest });
  });

  it('generators find the packages that only some plans need', async () => {
    const { server, port } = await serveCatalog('127.0.0.1:0');
    onTestFinished(() => server.forceShutdown());
    const plans = plansWithPackages(`http://127.0.0.1:${port}`);
    expect(plans).toHaveLength(5);
    for (const [file, url] of plans) {
      const { scenarios } = parse(readFileSync(file, 'utf8')) as { readonly scenarios: unknown };
      const config = { baseUrl: url, workers: 1, duration: '5m' };
      const once = { version: '1.0', config, load: { model: 'concurrent', iterations: 1 }, scenarios };
      writeFileSync(
        file,
        JSON.stringify(once, (key, value: unknown) => (key === 'thinkTime' ? undefined : value)),
      );
      const args = ['run', file, '--metrics-addr', 'none', '--generators', '1', '--json'];
      const { books } = expectCompleted(await ended(tutti, args, { nodeVersion: oldest }));
      expect(books, file).toMatchObject({ fired: 1, answered: 1 });
    }
  });

  it('the clients of Cloud Storage, Compute Engine and Docker send their requests', async () => {
    const google = await FakeGoogleCloud.start();
    onTestFinished(() => google.stop());
    const { host } = new URL(google.url);
    const ask = async (args: readonly string[], variables: Readonly<Record<string, string>>): Promise<string> =>
      (await ended(tutti, args, { nodeVersion: oldest, variables: { GCE_METADATA_HOST: host, ...variables } })).stderr;
    await ask(['report', 'gs://results/other.json'], { GCS_API_ENDPOINT: google.url });
    expect(google.asked).toContain('GET /storage/v1/b/results/o/other.json');

    const address = `127.0.0.1:${(await freePorts(1))[0]}`;
    const apiServer = ['api-server', '--api-server-addr', address, '--api-server-data-dir', join(directory, 'hosts')];
    google.templates.set('projects/p/global/instanceTemplates/node', { disks: [{ deviceName: 'kept' }] });
    const gce = {
      ...google.environment,
      API_SERVER_BASE_URL: `http://${address}`,
      API_SERVER_PROVIDER: 'gce',
      API_SERVER_GCE_PROJECT: 'p',
      API_SERVER_GCE_ZONE: 'z',
      API_SERVER_GCE_TEMPLATE: 'node',
    };
    expect(await ask(apiServer, gce)).toContain('the disk kept of the template node would remain');
    const docker = { API_SERVER_PROVIDER: 'docker', DOCKER_HOST: `tcp://${new URL(baseUrl).host}` };
    expect(await ask(apiServer, docker)).toContain('set API_SERVER_DOCKER_IMAGE');
  });

  it('a database is missed by name, and works once it lies beside tutti', async () => {
    const cluster = await TestCluster.prepare(1);
    onTestFinished(() => cluster.stop());
    const { id, raft, api } = cluster.members[0]!;
    const variables = { CLUSTER_STORAGE: 'lmdb' };
    const own = ['--node-id', id, '--nodes', `${id}=${raft}`, '--bind-addr', raft, '--health-addr', api];
    const args = ['node', ...own, '--config-source', 'api', '--data-dir', join(directory, 'no-database')];
    expect((await ended(tutti, args, { nodeVersion: oldest, variables })).stderr).toContain('npm install lmdb@');
    const beside = join(project, 'node_modules/lmdb');
    symlinkSync(join(repository, 'node_modules/lmdb'), beside);
    onTestFinished(() => rmSync(beside));
    cluster.startNode(id, {}, variables, tutti);
    await cluster.formed();
  });

  it('the stack trace of a bug names the file and line of the source', async () => {
    const bug = join(directory, 'bug.cjs');
    writeFileSync(bug, "console.log = () => { throw new Error('a bug'); };");
    const variables = { NODE_OPTIONS: `--require ${bug}` };
    const { stderr } = await ended(tutti, ['validate', plan], { nodeVersion: oldest, variables });
    const [, file = '', line] = /at printLine \(.*\/(node\/src\/.*):(\d+):\d+\)/.exec(stderr) ?? [];
    expect(file, stderr).toBe('node/src/cli/output.ts');
    expect(readFileSync(join(repository, file), 'utf8').split('\n')[Number(line) - 1]).toContain('console.log(');
  });
});

it('installed with --global, tutti runs', { timeout: installTimeoutMs, tags: 'soak' }, async () => {
  const prefix = join(directory, 'global');
  await run('npm', ['install', '--global', '--prefix', prefix, tarball]);
  await expectToRun(join(prefix, 'bin/tutti'), oldest);
});

describe('the sample pipelines', { tags: 'soak' }, () => {
  const sample = (name: string): unknown => parse(readFileSync(`examples/pipelines/${name}.yml`, 'utf8'));
  const github = sample('github-actions') as { jobs: { 'load-test': { steps: { name?: string; run: string }[] } } };
  const gitlab = sample('gitlab-ci') as { 'load-test': { before_script: string[] } };

  it.each([
    ['GitHub', github.jobs['load-test'].steps.find(({ name }) => name === 'Install tutti')!.run],
    ['GitLab', gitlab['load-test'].before_script.join('\n')],
  ])('install the tarball on %s, unless its checksum differs', async (name, script) => {
    const prefix = emptyProject(name);
    const install = (checksum: string): Promise<Ended> =>
      ended('bash', ['-ec', script], {
        variables: {
          TUTTI_URL: `file://${tarball}`,
          TUTTI_SHA256: checksum,
          npm_config_prefix: prefix,
          TMPDIR: prefix,
        },
      });
    expect(await install('0'.repeat(64))).toMatchObject({ code: 1 });
    expect(existsSync(join(prefix, 'bin'))).toBe(false);
    expect(await install((await run('sha256sum', [tarball])).slice(0, 64))).toMatchObject({ code: 0 });
    expect(await run(join(prefix, 'bin/tutti'), ['--version'])).toContain(ownVersion);
  });
});
