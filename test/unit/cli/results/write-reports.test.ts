import {
  chmodSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { type PlanOrigin, shownPlan } from '../../../../node/src/cli/results/out/report-plan.ts';
import { checkTargets, writeReports } from '../../../../node/src/cli/results/out/write-reports.ts';
import { TuttiError } from '../../../../node/src/lib/errors.ts';
import { renderAs } from '../../../../node/src/report/render.ts';
import { FakeGoogle } from '../../integrations/google/storage/fake-google.ts';
import { reports } from '../../report/reports.ts';

const report = reports.valid();
const write = (...names: readonly string[]): Promise<void> =>
  writeReports(report, { names, plan: { text: 'config: { customHeaders: "X-Key:hunter2" }' }, say: () => undefined });

describe('--out with files', () => {
  let directory: string;
  const at = (name: string): string => join(directory, name);
  const read = (name: string): string => readFileSync(at(name), 'utf8');
  beforeEach(() => void (directory = mkdtempSync(join(tmpdir(), 'tutti-out-'))));
  afterEach(() => rmSync(directory, { recursive: true }));

  it('writes each file in the format of its name, and later replaces it', async () => {
    const names = ['r.csv', 'r.html', 'r.json', 'r.md', 'r.txt', 'r.xml'];
    for (let times = 0; times < 2; times++) {
      await checkTargets(names.map(at));
      await write(...names.map(at));
    }
    expect(readdirSync(directory).sort()).toEqual(names);
    for (const format of ['csv', 'md', 'xml'] as const) expect(read(`r.${format}`)).toBe(renderAs(format, report));
    for (const name of ['r.json', 'r.txt']) expect(JSON.parse(read(name))).toEqual(report);
    expect(read('r.html')).toContain('X-Key:***');
  });

  it('takes .htm for HTML, and says when a name gets JSON without asking for it', async () => {
    const said: string[] = [];
    const names = [...['r.HTM', 'r.JSON', 'r.pdf'].map(at), '/dev/null'];
    await writeReports(report, { names, plan: undefined, say: (line) => said.push(line) });
    expect(read('r.HTM')).toBe(renderAs('html', report));
    expect(said).toEqual(names.map((name) => `result written to ${name}${name.endsWith('pdf') ? ' as JSON' : ''}`));
  });

  it('names everything that it would not or could not write, and changes nothing', async () => {
    writeFileSync(at('README.md'), '# Mine\n');
    mkdirSync(at('folder.html'));
    await expect(checkTargets(['README.md', 'new.csv', 'folder.html', 'none/r.xml'].map(at))).rejects.toMatchObject({
      code: 'SETTINGS_INVALID',
      message: [
        `--out: ${at('README.md')} holds something other than a result: choose another file, or delete this one`,
        `--out: cannot write ${at('folder.html')}: that is a directory`,
        `--out: cannot write ${at('none/r.xml')}: there is no such directory`,
      ].join('\n'),
    });
    expect(readdirSync(directory).sort()).toEqual(['README.md', 'folder.html']);
  });

  it('writes the other files if one cannot be written', async () => {
    await expect(write(at('none/r.html'), at('r.csv'))).rejects.toMatchObject({
      code: 'OUTPUT_FAILED',
      message: `--out: cannot write ${at('none/r.html')}: there is no such directory`,
    });
    expect(readdirSync(directory)).toEqual(['r.csv']);
  });

  it('keeps a symbolic link, and the permissions of the file that it replaces', async () => {
    symlinkSync('real.md', at('latest.md'));
    await checkTargets([at('latest.md')]);
    expect(readdirSync(directory)).toEqual(['latest.md']);
    await write(at('latest.md'));
    chmodSync(at('real.md'), 0o600);
    await write(at('latest.md'));
    expect(lstatSync(at('latest.md')).isSymbolicLink()).toBe(true);
    expect([read('real.md'), statSync(at('real.md')).mode & 0o777]).toEqual([renderAs('md', report), 0o600]);
  });

  it.each([10, 100_000])('replaces a file of %i bytes in a directory that it may not change', async (size) => {
    writeFileSync(at('r.md'), 'x'.repeat(size));
    chmodSync(directory, 0o555);
    await write(at('r.md')).finally(() => chmodSync(directory, 0o755));
    expect(read('r.md')).toBe(renderAs('md', report));
  });
});

describe('--out with gs://', () => {
  const name = 'gs://results/a/r.md';
  let google: FakeGoogle;
  beforeEach(async () => {
    google = await FakeGoogle.start();
    vi.stubEnv('GCS_API_ENDPOINT', `http://${google.host}`);
    vi.stubEnv('GCS_API_ENDPOINT_AUTH', 'none');
  });
  afterEach(() => {
    vi.unstubAllEnvs();
    return google.stop();
  });

  /** `existing` is the content of the object, or the status of the answer to reading it. */
  function bucketWith(existing: string | number, ...uploadStatuses: number[]): void {
    google.onRequest = (request) => {
      if (request.method === 'POST') request.answer(uploadStatuses.shift() ?? 200, '{"generation":"8"}');
      else if (typeof existing === 'number') request.answer(existing);
      else request.give(7, existing);
    };
  }
  const uploads = (): FakeGoogle['requests'] => google.requests.filter(({ method }) => method === 'POST');

  it.each([
    ['creates an object', 404, '0'],
    ['creates an object in a bucket that it may not read', 403, '0'],
    ['replaces an earlier result', renderAs('md', report), '7'],
  ])('%s', async (_what, existing, ifGenerationMatch) => {
    bucketWith(existing);
    await checkTargets([name]);
    expect(uploads()).toEqual([]);
    await write(name);
    expect(uploads().map(({ query }) => Object.fromEntries(query))).toMatchObject([
      { name: 'a/r.md', ifGenerationMatch },
    ]);
    expect(uploads()[0]!.body).toContain(`Content-Type: text/markdown; charset=utf-8\r\n\r\n${renderAs('md', report)}`);
  });

  it('replaces nothing else', async () => {
    bucketWith('# Mine');
    await expect(checkTargets([name])).rejects.toThrow(`--out: ${name} holds something other than a result`);
    await expect(write(name)).rejects.toMatchObject({ code: 'OUTPUT_FAILED' });
    expect(uploads()).toEqual([]);
  });

  it('retries a passing failure, and explains a lasting one', async () => {
    bucketWith(404, 503, 200, 403, 412);
    await write(name);
    await expect(write(name)).rejects.toThrow(
      /^--out: cannot write gs:\/\/results\/a\/r.md: access denied.*objectCreator/,
    );
    await expect(write(name)).rejects.toThrow(/it exists.*choose another name/);
  });

  it('finds a missing bucket and a missing name before the run', async () => {
    google.onRequest = (request) => request.answer(404, 'The specified bucket does not exist.');
    await expect(checkTargets([name])).rejects.toThrow('there is no bucket gs://results');
    await expect(checkTargets(['gs://results/'])).rejects.toThrow('name a bucket and an object');
  });
});

describe('the plan from a cluster', () => {
  const answering = (answer: object): PlanOrigin => ({
    client: { get: () => (answer instanceof Error ? Promise.reject(answer) : Promise.resolve(answer as never)) },
  });

  it.each([
    [{ run_id: 'r-1', plan: 'a: b' }, { masked: 'a: b' }],
    [{ run_id: 'r-2', plan: 'a: b' }, { missing: 'the node had the plan of another run' }],
    [new TuttiError('NO_LEADER', 'no node answered'), { missing: 'the cluster did not provide it (NO_LEADER)' }],
  ])('is shown only if it belongs to the run (%#)', async (answer, shown) => {
    expect(await shownPlan(answering(answer), 'r-1')).toEqual(shown);
  });
});
