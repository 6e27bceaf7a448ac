import { describe, expect, it } from 'vitest';
import { insecureBindProblem } from '../../../../node/src/consensus/transport/bind-security.ts';
import { isLoopback } from '../../../../node/src/lib/net/loopback.ts';

const open = { bindHost: '0.0.0.0', hasSecret: false, hasMutualTls: false, insecure: false };

describe('insecureBindProblem', () => {
  it.each(['127.0.0.1', '127.8.9.10', '::1', '[::1]', '0:0:0:0:0:0:0:1', 'localhost', 'LOCALHOST', '::ffff:127.0.0.1'])(
    'allows %s without security, because it is loopback',
    (bindHost) => {
      expect(isLoopback(bindHost)).toBe(true);
      expect(insecureBindProblem({ ...open, bindHost })).toBeNull();
    },
  );

  it.each([
    '0.0.0.0',
    '::',
    '[::]',
    '10.0.0.1',
    '128.0.0.1',
    'fe80::1',
    '::ffff:10.0.0.1',
    'example.com',
    '127.evil.example',
    '',
  ])('rejects %s without security, and lists the remedies', (bindHost) => {
    expect(insecureBindProblem({ ...open, bindHost })).toMatch(
      /^CLUSTER_BIND_ADDR: .*CLUSTER_SECRET.*CLUSTER_TLS_CERT_FILE.*127\.0\.0\.1.*CLUSTER_INSECURE=true/,
    );
  });

  it.each([{ hasSecret: true }, { hasMutualTls: true }, { insecure: true }])(
    'allows any address with %j',
    (security) => {
      expect(insecureBindProblem({ ...open, ...security })).toBeNull();
    },
  );
});
