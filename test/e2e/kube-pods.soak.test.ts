import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { kubeTimeoutMs, smallPods, useKubernetes } from './support/kube-run.ts';

const newUser = useKubernetes();
const nodes = 5;

it(
  `tutti kube run sends a plan with code, secrets and a large file from ${nodes} pods, and leaves nothing`,
  { timeout: kubeTimeoutMs },
  async (context) => {
    const { kubernetes, namespace, folder, writePlan, start, hits, expectResult } = await newUser(context);
    const rows = Array.from({ length: 6_000 }, (_, at) => `${at},${'x'.repeat(1_000)}\n`);
    writeFileSync(join(folder, 'rows.csv'), `row,padding\n${rows.join('')}`);
    writeFileSync(join(folder, 'key'), 'swordfish\n');
    writeFileSync(join(folder, 'helpers.ts'), 'export const twice = ({ text }: { text: string }) => text + text;');
    writePlan('8s', {
      top: { code: 'helpers.ts' },
      before: { call: 'twice', with: { text: '${padding}' }, as: 'doubled' },
      scenario: { dataFile: { path: './rows.csv' } },
      request: { method: 'POST', body: '${doubled}', headers: { Authorization: '${secret.KEY} ${env.TEAM}' } },
    });
    const flags = [`--nodes=${nodes}`, '--secret=KEY=key', '--env=TEAM', '--label=team=shop', '--out=report.html'];
    const command = start([...smallPods, ...flags, '--allow-code'], ['TEAM=marigold']);

    await command.says('if this command is killed');
    const admin = (...args: string[]): Promise<string> =>
      kubernetes.admin([...args, '--selector=team=shop', '-n', namespace.name]);
    const [objects, logs] = await Promise.all([
      admin('get', 'all,configmaps', '--output=json'),
      admin('logs', '--tail=-1'),
    ]);
    expect(logs).toContain('leader');

    const report = await expectResult(command);
    expect(report).toMatchObject({ run: { ended: 'completed' }, books: { planned: 160, lost: 0 } });
    expect(report.nodes.map(({ region }) => region)).toEqual(Array(nodes).fill('europe-west1-b'));
    const received = await hits();
    expect(new Set(received.map(({ address }) => address)).size).toBe(nodes);
    for (const hit of received) expect(hit).toMatchObject({ authorization: 'swordfish marigold', bodyBytes: 2_000 });
    const texts = [objects, logs, command.stdout, command.stderr, readFileSync(join(folder, 'report.html'), 'utf8')];
    expect(texts.map((text) => /swordfish|marigold|PRIVATE KEY/.test(text))).not.toContain(true);
  },
);
