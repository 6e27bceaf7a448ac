import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { tutti } from './support/tutti.ts';

const directory = mkdtempSync(join(tmpdir(), 'tutti-bad-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

describe('bad settings of a node', () => {
  let taken: Server;
  let takenPort: number;
  beforeAll(async () => {
    taken = createServer();
    await new Promise<void>((resolve) => taken.listen(0, '127.0.0.1', resolve));
    takenPort = (taken.address() as { port: number }).port;
  });
  afterAll(() => taken.close());

  const node = (flags: Record<string, string>, environment: Record<string, string> = {}): ReturnType<typeof tutti> => {
    const fixed = {
      'node-id': 'a',
      nodes: 'a=127.0.0.1:17551',
      'bind-addr': '127.0.0.1:17551',
      'health-addr': '127.0.0.1:17552',
      'config-source': 'api',
      'data-dir': join(directory, 'data'),
      'log-format': 'json',
    };
    const given = Object.entries({ ...fixed, ...flags }).filter(([, value]) => value !== '');
    return tutti(['node', ...given.flatMap(([flag, value]) => [`--${flag}`, value])], environment);
  };

  it('an unknown CLUSTER_ variable stops the node and names the nearest known one', async () => {
    const ended = await node({}, { CLUSTER_HEALTH_ADR: '127.0.0.1:1' });
    expect(ended.code).toBe(104);
    expect(ended.stderr).toContain('CLUSTER_HEALTH_ADR: unknown variable; did you mean CLUSTER_HEALTH_ADDR?');
  });

  it.each([
    [['--insecure', 'false'], 'too many arguments'],
    [['--insecure=maybe'], '--insecure: must be true or false'],
    // Without a secret, only --insecure allows an address off loopback.
    [['--no-insecure', '--bind-addr', '0.0.0.0:17551'], 'CLUSTER_SECRET'],
    [['--insecure', '--bind-addr', '0.0.0.0:17551', '--nodes', 'b=127.0.0.1:17561'], 'names no node "a"'],
  ])('%j: a switch takes its value only after =', async (args, message) => {
    const ended = await tutti([
      'node',
      '--node-id',
      'a',
      '--nodes',
      'a=127.0.0.1:17551',
      '--config-source',
      'api',
      ...args,
    ]);
    expect(ended.stderr).toContain(message);
    expect(ended.code).toBe(104);
  });

  it.each(['bind-addr', 'health-addr'])('a port for %s that is in use is named, and the node ends', async (flag) => {
    const address = `127.0.0.1:${takenPort}`;
    const ended = await node({ [flag]: address, ...(flag === 'bind-addr' ? { nodes: `a=${address}` } : {}) });
    expect(ended.code).toBe(104);
    expect(ended.stderr).toContain(address);
    expect(ended.stderr).toContain(`CLUSTER_${flag.toUpperCase().replace('-', '_')}`);
    expect(ended.stderr).toMatch(/in use by another process/);
  });

  it('CLUSTER_ROLE must match the list', async () => {
    const ended = await node({ role: 'learner' });
    expect(ended.code).toBe(104);
    expect(ended.stderr).toContain('CLUSTER_ROLE is learner, but CLUSTER_NODES has this node as a voter');
  });

  it('a data directory that cannot be used is named', async () => {
    const file = join(directory, 'a-file');
    writeFileSync(file, '');
    const ended = await node({ 'data-dir': join(file, 'data') });
    expect(ended.code).toBe(104);
    expect(ended.stderr).toContain('a-file');
    const locked = join(directory, 'locked');
    mkdirSync(locked);
    chmodSync(locked, 0o500);
    if (process.getuid?.() !== 0) expect((await node({ 'data-dir': join(locked, 'data') })).stderr).toContain('locked');
  });

  it('an address off loopback needs a secret and a token, and the error names both', async () => {
    const ended = await node({ 'bind-addr': '0.0.0.0:17551', 'health-addr': '0.0.0.0:17552' });
    expect(ended.code).toBe(104);
    expect(ended.stderr).toContain('CLUSTER_SECRET');
    expect(ended.stderr).toContain('API_AUTH_TOKEN');
  });
});
