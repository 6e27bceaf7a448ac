import { readFileSync } from 'node:fs';
import { afterEach, expect, it } from 'vitest';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { waitFor } from '../../../scripts/lib/wait-for.ts';
import { availableOrSkip } from '../../support/available.ts';
import { findSystemd, SystemdMachine } from '../../support/systemd/machine.ts';

const timeoutMs = 120_000;
const unit = readFileSync('examples/deploy/systemd/tutti.service', 'utf8');

/** The settings of the example, changed to a cluster of one node on loopback. */
const settings = readFileSync('examples/deploy/systemd/tutti.env', 'utf8')
  .replace(/^(CLUSTER_NODES=[^,]*).*$/m, '$1')
  .replaceAll('10.0.0.1', '127.0.0.1');
const plan = `version: '1.0'
metadata: { name: under systemd }
config: { baseUrl: 'http://127.0.0.1:8080', duration: 2s }
load: { model: rps, target: 10 }
scenarios: [{ name: health, steps: [{ name: ask, request: { method: GET, path: /health } }] }]
`;
const etc = {
  'tutti/tutti.env': `${settings}CLUSTER_CONFIG_TIMEOUT_SECS=120\n`,
  'tutti/cluster-secret': 'sixteen characters and more',
  'tutti/api-token': 'another sixteen characters',
  'plan.yaml': plan,
};

let machine: SystemdMachine | null = null;
afterEach(async () => {
  await machine?.turnOff();
  machine = null;
});

it('a node leads, sends load and shuts down cleanly with all restrictions of the unit', async (context) => {
  await availableOrSkip(context, findSystemd);
  const booted = (machine = await SystemdMachine.boot(unit, etc));
  let failure: string | null = null;
  await waitFor(
    'the node to lead',
    timeoutMs,
    async () => {
      if ((await booted.property('NRestarts')) !== '0') failure = `it ended:\n${await booted.log()}`;
      return (await booted.log()).includes('"msg":"elected leader');
    },
    () => failure,
  );

  const status = await booted.run('cat', `/proc/${await booted.property('MainPID')}/status`);
  expect(status).toMatch(/^CapBnd:\t0+$/m);
  expect(status).toMatch(/^NoNewPrivs:\t1$/m);
  expect(status).toMatch(/^Seccomp:\t2$/m);

  // With --wait, the exit code would depend on how busy this machine is.
  await booted.run(
    '/opt/tutti/node/bin/tutti',
    'submit',
    '/etc/plan.yaml',
    '--patience',
    '120',
    '--token-file',
    '/etc/tutti/api-token',
  );
  const { run, books } = await waitFor('the run to end', timeoutMs, async () => {
    const report = JSON.parse(
      await booted.run(
        'curl',
        '--silent',
        '--fail',
        '--oauth2-bearer',
        etc['tutti/api-token'],
        'http://127.0.0.1:8080/result',
      ),
    ) as RunReport;
    return report.run.ended !== null && report;
  });
  expect(run.ended).toBe('completed');
  expect(books).toMatchObject({ planned: 20, failed: 0, balanced: true });
  expect(books.answered).toBeGreaterThan(0);

  await booted.run('systemctl', 'stop', 'tutti');
  expect(await booted.property('Result')).toBe('success');
});

it('the restrictions of the unit are enforced: without netlink sockets, the node does not start', async (context) => {
  await availableOrSkip(context, findSystemd);
  const without = unit.replace(/^(RestrictAddressFamilies=.*) AF_NETLINK$/m, '$1');
  expect(without).not.toBe(unit);
  const booted = (machine = await SystemdMachine.boot(without, etc));
  await waitFor('the node to fail', timeoutMs, async () => (await booted.property('NRestarts')) !== '0');
  expect(await booted.log()).toContain('uv_interface_addresses');
});
