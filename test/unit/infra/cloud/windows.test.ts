import { expect, it } from 'vitest';
import { forCmd } from '../../../../infra/src/cloud/tunnel/gcloud-process.ts';
import { tunnelCommand } from '../../../../infra/src/cloud/tunnel/gcloud.ts';

it('a tunnel on Windows has only options of PuTTY, and nothing that cmd interprets', () => {
  const command = (instance: string): readonly string[] =>
    forCmd(tunnelCommand({ project: 'example.com:p', zone: 'z', instance }, 80, 'win32'));
  expect(command('m').join(' ')).toMatch(/ -- -N -L 127.0.0.1:80:127.0.0.1:8080$/);
  expect(() => command('a&b')).toThrow('"a&b" is not a name');
});
