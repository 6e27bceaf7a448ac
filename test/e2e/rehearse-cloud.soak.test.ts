import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it, onTestFinished } from 'vitest';
import { installPackages } from '../cloud/rehearsal/install-packages.ts';
import { expectRehearsed, timeout } from './support/cloud-rehearsal.ts';

it.for([
  ['infra/ works on the simulated Cloud Run, with plain Pulumi commands', 'pulumi-cloudrun'],
  ['tutti cloud run works on the simulated Cloud Run, through the loss of a leader and Ctrl-C', 'run-cloudrun'],
  ['of seven deployments on Compute Engine, the slow ones fail', 'revisions-gce'],
  ['of seven deployments on Cloud Run, the slow ones fail', 'revisions-cloudrun'],
  ['a stack of the previous release on Compute Engine keeps its results and its baseline', 'upgrade-gce'],
  ['a stack of the previous release on Cloud Run keeps its results and its baseline', 'upgrade-cloudrun'],
  ['a stack in a new project sleeps between its tests, and is destroyed while asleep', 'three-days'],
  ['pulumi up says why six machines start no node, and they recover without a reboot', 'broken-boots'],
  ["a late peak in the target's metrics fails pulumi up on Compute Engine, also if the leader dies", 'metrics-gce'],
  ["a late peak in the target's metrics fails pulumi up on Cloud Run, also if the leader dies", 'metrics-cloudrun'],
] as const)('%s', { timeout }, ([, scenario], context) => expectRehearsed(context, { scenario }));

it.for([
  ['tutti cloud run works from installed packages, also after Ctrl-C and a kill', 'run-gce'],
  ['the example program tests private targets in a Shared VPC, and leaves its other machines alone', 'own-network'],
] as const)('%s', { timeout }, async ([, scenario], context) => {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-installed-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  await expectRehearsed(context, { scenario, tutti: await installPackages(folder) });
});
