import { expect, it } from 'vitest';
import { loadClient } from '../../../node/src/consensus/storage/key-value/load-client.ts';
import { checkNodeSettings, readSettings } from '../../../node/src/settings/read.ts';

const node = { CLUSTER_CONFIG_SOURCE: 'api', CLUSTER_NODES: 'a=127.0.0.1:7000' };
const check = (environment: Record<string, string>): readonly string[] => {
  const all = { ...node, ...environment };
  return checkNodeSettings(readSettings(all), all);
};

it('PostgreSQL needs the address of a database, which is not used without it', () => {
  const url = 'postgres://tutti:secret@db.example:5432/tutti?sslmode=verify-full';
  expect(check({ CLUSTER_STORAGE: 'postgres', CLUSTER_POSTGRES_URL: url })).toEqual([]);
  expect(() => check({ CLUSTER_POSTGRES_URL: url })).toThrow('needs CLUSTER_STORAGE=postgres');
  expect(check({ CLUSTER_STORAGE: 'wal', CLUSTER_POSTGRES_URL: url })).toEqual([
    expect.stringContaining('unless CLUSTER_STORAGE is postgres'),
  ]);
  const withUrl = { ...node, CLUSTER_POSTGRES_URL: url };
  expect(checkNodeSettings(readSettings(withUrl, { storage: 'postgres' }), withUrl)).toEqual([]);
  expect(() => check({ CLUSTER_STORAGE: 'postgres' })).toThrow('CLUSTER_POSTGRES_URL: required');
});

it.each(['postgres:///tutti', 'postgres://tutti:secret@db.example', 'http://tutti:secret@db.example/tutti', 'secret'])(
  '%s is refused as the address of a database, and not repeated',
  (url) => {
    const read = (): unknown => check({ CLUSTER_STORAGE: 'postgres', CLUSTER_POSTGRES_URL: url });
    expect(read).toThrow('CLUSTER_POSTGRES_URL: must be postgres://user:password@host:port/database');
    expect(read).not.toThrow('secret');
  },
);

it('a package that is not installed is named with the command that installs it', async () => {
  const message = "Cannot find package 'lmdb' imported from /app/lmdb.js";
  const missing = Object.assign(new Error(message), { code: 'ERR_MODULE_NOT_FOUND' });
  await expect(loadClient('lmdb', () => Promise.reject(missing))).rejects.toMatchObject({
    code: 'SETTINGS_INVALID',
    message: expect.stringMatching(/needs the package lmdb; .* npm install lmdb@3$/) as string,
  });
});
