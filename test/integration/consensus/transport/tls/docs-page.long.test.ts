import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { sendRequest } from '../../../../../node/src/cli/cluster/node-request.ts';
import { silentLog } from '../../../../../node/src/lib/log.ts';
import { startApi } from '../../../../../node/src/server/api/server.ts';
import { ApiKeys } from '../../../../../node/src/server/keys/api-keys.ts';
import { OwnKeys } from '../../../../../node/src/server/keys/own-keys.ts';
import { fakeBackend } from '../../../../unit/server/api/fake-backend.ts';
import { LoopbackCluster, networkTransports } from '../support/loopback.ts';
import { Recorder } from '../support/recorder.ts';

const marked = /<!-- run by \S*\/docs-page\.long\.test\.ts -->\s+```sh\n([\s\S]*?)```/.exec(
  readFileSync('docs/reference/security.md', 'utf8'),
);

/** Gives openssl the defaults of a Mac's LibreSSL: explicit curve parameters, and no extensions from a configuration. */
const likeLibreSsl = `export OPENSSL_CONF=/dev/null
openssl() {
  if [ "$1" = req ]; then shift; set -- req -pkeyopt ec_param_enc:explicit "$@"; fi
  command openssl "$@"
}
`;

describe.each([
  ['sh', ''],
  ['zsh', likeLibreSsl],
])('the keys that %s makes from docs/reference/security.md', (shell, prelude) => {
  let folder: string;
  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'tutti-tls-page-'));
    const script = marked![1]!.replace(/10\.0\.0\.\d/g, '127.0.0.1');
    execFileSync(shell, ['-eu', '-c', prelude + script], { cwd: folder, stdio: 'pipe' });
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  const keysOf = (id: string): OwnKeys => {
    const [cert, key, ca] = ['node.pem', 'node.key', 'ca.pem'].map((name) => join(folder, id, name));
    return new OwnKeys({ cert: cert!, key: key!, ca: ca! });
  };

  it('belong to one node each', () => {
    for (const id of ['a', 'b', 'c']) {
      keysOf(id).checkName(id);
      expect(() => keysOf(id).checkName('d')).toThrow(/node "d"/);
    }
  });

  it('also serve the API, whose clients need only ca.pem', async () => {
    const file = (name: string): string => join(folder, 'a', name);
    const api = await startApi({
      backend: fakeBackend(),
      host: '127.0.0.1',
      port: 0,
      token: () => null,
      ownNames: new Set(),
      log: silentLog,
      certificate: new ApiKeys({ cert: file('node.pem'), key: file('node.key') }),
    });
    const request = { method: 'GET', path: '/health', headers: {}, body: null } as const;
    const ca = [readFileSync(file('ca.pem'), 'utf8')];
    const answer = await sendRequest(`https://127.0.0.1:${api.address.port}`, request, 10_000, { ca });
    await api.close();
    expect(answer).toMatchObject({ status: 'ok' });
  });

  it.each(networkTransports)('connect two nodes by %s', async (_, create) => {
    const cluster = new LoopbackCluster(create, ['a', 'b']);
    try {
      const seen = [new Recorder(), new Recorder()];
      for (const [index, id] of ['a', 'b'].entries()) {
        const tls = keysOf(id).source;
        await cluster.make(index, id, { security: { secret: null, tls } }).start(seen[index]!);
      }
      await Promise.all(seen.map((one) => one.until(() => one.up.length === 1)));
      expect(seen.flatMap(({ down }) => down)).toEqual([]);
    } finally {
      await cluster.close();
    }
  });
});
