import { chmodSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { exposureWarnings } from '../../../node/src/server/security.ts';
import { type Flags, readSettings } from '../../../node/src/settings/read.ts';

const token = 'sixteen-characters-long';
const warningsOf = (flags: Flags): readonly string[] =>
  exposureWarnings(readSettings({ API_AUTH_TOKEN: token }, flags)).map(({ message }) => message);

describe('a token that crosses the network in clear', () => {
  it.each(['0.0.0.0:8080', '10.0.0.1:8080'])(
    'is worth a warning at %s, unless the API speaks HTTPS',
    (healthAddress) => {
      expect(warningsOf({ healthAddress })).toEqual([
        expect.stringMatching(/^CLUSTER_HEALTH_ADDR: .* unencrypted.*API_TLS/),
      ]);
      expect(warningsOf({ healthAddress, apiTlsCertFile: 'api.pem', apiTlsKeyFile: 'missing.key' })).toEqual([]);
    },
  );

  it('is none on loopback, or without a token', () => {
    expect(warningsOf({})).toEqual([]);
    expect(exposureWarnings(readSettings({}, { healthAddress: '0.0.0.0:8080', insecure: 'true' }))).toEqual([]);
  });
});

describe('a file with a secret', () => {
  let folder: string;
  let file: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'tutti-private-'));
    file = join(folder, 'secret');
    writeFileSync(file, token);
  });
  afterEach(() => {
    vi.restoreAllMocks();
    rmSync(folder, { recursive: true });
  });

  it.each([
    [0o600, 0],
    [0o400, 0],
    [0o640, 1],
    [0o604, 1],
    [0o622, 0],
  ])('of this user with the mode %o causes %i warnings', (mode, count) => {
    chmodSync(file, mode);
    const warnings = warningsOf({ secretFile: file });
    expect(warnings).toHaveLength(count);
    for (const warning of warnings) expect(warning).toMatch(/^CLUSTER_SECRET_FILE: .*chmod 600/);
  });

  it('of another user may be readable by the group, since the node can read it in no other way', () => {
    vi.spyOn(process, 'getuid').mockReturnValue(statSync(file).uid + 1);
    chmodSync(file, 0o440);
    expect(warningsOf({ secretFile: file })).toEqual([]);
    chmodSync(file, 0o444);
    expect(warningsOf({ secretFile: file })).toHaveLength(1);
  });
});
