import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { parsePlan } from '../../node/src/load/plan/parse.ts';
import { Library, password } from '../integration/import/library.ts';
import { type Exchange, har } from '../integration/import/recording.ts';
import { openSite } from '../integration/import/site.ts';
import { openServer } from '../integration/load/generator/run-iterations.ts';
import { iapMark } from '../support/google-doors/iap.ts';
import { tutti } from './support/tutti.ts';

/** Opens a site, and writes a recording of it. Returns the arguments that replay it. */
async function prepare(more: readonly Exchange[] = []) {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-replay-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [file, out] = [join(folder, 'visit.har'), join(folder, 'plan.yaml')];
  const library = new Library();
  const site = await openSite(library.respond);
  writeFileSync(file, JSON.stringify(har([...library.record(), ...more], site.origin)));
  return { library, site, out, args: ['import', file, '--out', out, '--replay'] };
}

describe('tutti import --replay', () => {
  it('says what it would do, and sends and writes nothing without a terminal or --yes', async () => {
    const { site, out, args } = await prepare();
    const { code, stdout, stderr } = await tutti(args);
    expect([code, stdout, site.received, existsSync(out)], stderr).toEqual([104, '', [], false]);
    expect(stderr).toContain(`${site.origin}, with a password`);
    expect(stderr).toMatch(
      /change something:\n +log in \(POST \/signin\)\n +add shelves .*\n.*POST \/shelves\/:id\/books/,
    );
    expect(stderr).toContain('Add --yes');
    expect(stderr).not.toContain(password);
  });

  it('names Identity-Aware Proxy, and tries no corrections against it', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'tutti-replay-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    let requests = 0;
    const iap = await openServer((_, response) => response.writeHead(401, iapMark).end(String(++requests)));
    onTestFinished(iap.close);
    writeFileSync(join(folder, 'visit.har'), JSON.stringify(har(new Library().record(), iap.url)));
    const { code, stderr } = await tutti(['import', join(folder, 'visit.har'), '--replay', '--yes']);
    expect([code, requests], stderr).toEqual([1, 1]);
    expect(stderr).toContain('Identity-Aware Proxy (IAP) got no valid token');
  });

  it('lists what it has not confirmed, and exits with 1 only if it has left out work', async () => {
    const whole = await tutti([...(await prepare()).args, '--yes']);
    expect(whole.code, whole.stderr).toBe(0);
    expect(whole.stderr).toMatch(
      /Not confirmed:\n +add shelves .*look for one "Sea stories".*\n.*books.*\n\n4 of 4 .*Confirmed: 1 of 3 changes.*\n$/,
    );
    const { code, stderr } = await tutti([
      ...(await prepare([{ method: 'POST', url: '/lost', status: 0 }])).args,
      '--yes',
    ]);
    expect(code, stderr).toBe(1);
    expect(stderr).toMatch(
      /\nThe plan does less than the recording, because it leaves out POST \S+\/lost\. 4 of 4 .*\n$/,
    );
  });

  it('exits with 1 at a step that differs, writes the plan, and shows no password even if the site repeats it', async () => {
    const { library, out, args } = await prepare();
    library.refusal = { status: 500, answer: `No shelf for mia with ${password}` };
    const { code, stdout, stderr } = await tutti([...args, '--yes']);
    expect(code, stderr).toBe(1);
    expect(stderr).toContain('2 of 4 steps respond as recorded. The first that does not is "add shelves"');
    expect(stderr).toMatch(/the status is 500, but was 201\n.*No shelf for mia.*\nLikely cause: /);
    const plan = readFileSync(out, 'utf8');
    expect(parsePlan(plan).ok).toBe(true);
    expect(plan).toContain('${secret.password}');
    expect(plan + stdout + stderr).not.toContain(password);
  });
});
