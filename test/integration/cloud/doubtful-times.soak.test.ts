import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { PulumiSandbox } from '../../cloud/engine/sandbox.ts';
import { small, stackWith } from '../../cloud/proof/stacks.ts';
import { availableOrSkip } from '../../support/available.ts';
import { buildTimeoutMs } from '../../support/go-build.ts';
import { csvOf, timedPlan } from '../../support/logged-times.ts';
import { findPulumi } from '../../support/pulumi/find.ts';

const timeout = buildTimeoutMs + 900_000;

it('`pulumi up` refuses times that it cannot follow, and warns of doubtful ones', { timeout }, async (test) => {
  const sandbox = await PulumiSandbox.open(await availableOrSkip(test, findPulumi), {});
  onTestFinished(() => sandbox.close());
  const stack = await stackWith(sandbox, { ...small, 'tutti:wait': 'false' });
  writeFileSync(join(sandbox.directory, 'plan.yaml'), timedPlan('{ path: log.csv }', 'http://198.51.100.10'));
  writeFileSync(join(sandbox.directory, 'log.csv'), csvOf(['22:10:00', '00:30:00']));
  await expect(stack.up()).rejects.toThrow('if the times cross midnight');
  writeFileSync(join(sandbox.directory, 'log.csv'), csvOf(['09:30:00', '09:30:00', '09:31:00']));
  expect(await stack.run('up', '--yes', '--skip-preview')).toMatch(/warning: .*log\.csv.*minutes/);
});
