import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

/** Prints whether the client of Consul is loaded with the server, and whether it is once the plan source is open. */
const program = `
  import { createRequire } from 'node:module';
  import { openSource } from './node/src/server/plan-source/configured-source.ts';
  import { readSettings } from './node/src/settings/read.ts';
  import './node/src/server/start.ts';
  const isLoaded = () => Object.keys(createRequire(import.meta.url).cache).some((file) => file.includes('/node_modules/consul/'));
  const before = isLoaded();
  await openSource(readSettings({}, { configSource: process.argv[1] }), {}, {}, {});
  console.log(JSON.stringify([before, isLoaded()]));
`;

it.each([
  ['consul-kv', [false, true]],
  ['api', [false, false]],
])(
  'with CLUSTER_CONFIG_SOURCE=%s, the client of Consul is loaded when the node starts, or never',
  async (source, loaded) => {
    const args = ['--input-type=module', '--eval', program, source];
    const { stdout } = await promisify(execFile)(process.execPath, args);
    expect(JSON.parse(stdout)).toEqual(loaded);
  },
);
