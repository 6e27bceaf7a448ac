import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { loadStackPlan } from '../../../infra/src/plan-file.ts';
import { identityMetadata, requestObject } from '../../../infra/src/plan/test-request.ts';
import { identityOf, startTest } from '../../../infra/src/plain-up/start-test.ts';
import { systemClock } from '../../../node/src/lib/clock.ts';
import { filesNamedIn } from '../../../node/src/load/plan/files/named-files.ts';
import { LargeFiles } from '../../../node/src/server/large-files/large-files.ts';
import { folderPlace } from '../../../node/src/server/large-files/places.ts';
import { filesBeside, fileSource } from '../../../node/src/server/plan-source/file.ts';
import { filesDigestIn } from '../../../node/src/server/plan-source/names.ts';
import { withFiles } from '../../../node/src/server/plan-source/with-files.ts';
import { config as defaults, FakeStorage } from '../../support/cloud/fake-context.ts';
import { storedRun } from './stored-run.ts';

const files = {
  'plan.yaml': `
config: { baseUrl: 'https://shop.example', duration: 1s }
load: { model: rps, target: 1 }
scenarios:
  - { name: off, weight: 0, dataFile: { path: off.csv }, steps: [{ include: off.yaml }] }
  - { name: on, dataFile: { path: ./large.csv }, steps: [{ include: flows/post.yaml }] }
thresholds: [{ metric: requests, expect: count < baseline + 10 }]`,
  'off.csv': 'name\na\n',
  'off.yaml': '[{ request: { path: "/${name}" } }]',
  'large.csv': `\uFEFFname\r\n${`${'a'.repeat(999)}\r\n`.repeat(5_000)}`,
  'flows/post.yaml': '[{ request: { method: POST, path: "/${name}", bodyFile: ../body.txt } }]',
  'body.txt': 'text',
};

// The nodes refuse a test whose files have another digest than the stack has announced.
it.each([undefined, 'gs://results/main.json'])(
  'a stack and its nodes agree on the files of a test, with the baseline %s',
  async (baseline) => {
    const folder = mkdtempSync(join(tmpdir(), 'tutti-plan-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    mkdirSync(join(folder, 'flows'));
    for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
    const config = { ...defaults, plan: join(folder, 'plan.yaml'), baseline };
    const deployed = (await loadStackPlan(config))!;
    const storage = new FakeStorage();
    storage.put('config', requestObject, deployed.text, { metadata: identityMetadata(identityOf(deployed, config)) });
    storage.put('results', 'main.json', storedRun('earlier', 1, 'valid').find(([name]) => name.endsWith('.json'))![1]);
    const context = { storage, progress: () => undefined, unixMs: () => 0, pause: () => Promise.resolve() };
    const version = await startTest(
      context,
      { config, deployed, configBucket: 'config', resultsBucket: 'results', before: null, object: requestObject },
      () => Promise.resolve({}),
    );

    const large = new LargeFiles([folderPlace(folder)]);
    const read = await withFiles(
      fileSource('plan.yaml', () => storage.read('config', 'plan.yaml')),
      {
        clock: systemClock,
        filesNamedIn: (...given) => Promise.resolve(filesNamedIn(...given)),
        readFile: filesBeside(config.plan),
        summarize: async (file, signal) => (await large.summarize(file, signal))!,
      },
    ).fetch(new AbortController().signal, null);
    expect(read.files).toHaveProperty(['./large.csv', 'sha256']);
    expect(filesDigestIn(read.submissionId)).toBe(version!.test!.files);
  },
);
