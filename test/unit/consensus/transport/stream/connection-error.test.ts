import { expect, it } from 'vitest';
import { classifyError } from '../../../../../node/src/consensus/transport/stream/connection-error.ts';

it('a failed lookup is not a TLS failure, whatever the host name', () => {
  for (const host of ['load-tls-b.internal', 'ssl.example', 'certificate']) {
    const error = Object.assign(new Error(`getaddrinfo ENOTFOUND ${host}`), {
      code: 'ENOTFOUND',
      syscall: 'getaddrinfo',
      hostname: host,
    });
    expect(classifyError(error)).toEqual({ reason: `reset: getaddrinfo ENOTFOUND ${host}`, cause: 'lost' });
  }
});

it('an OpenSSL error is a TLS failure', () => {
  expect(classifyError(new Error('0A1B2C3D4E:error:0A000086:SSL routines::certificate verify failed'))).toMatchObject({
    cause: 'tls',
  });
});
