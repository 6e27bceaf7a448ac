import { expect, it, onTestFinished, vi } from 'vitest';
import { uploadAndWake } from '../../../infra/src/cloud/commands/upload.ts';
import { GoogleFailure } from '../../../node/src/integrations/google/failure.ts';
import { settled } from '../cluster-run/simulated-client.ts';
import { buckets } from './buckets.ts';
import { planText, SimulatedStack } from './stack.ts';

it(
  'the status log warns of a run that the limit cuts off, and a wake does not repeat it',
  { tags: 'long' },
  async () => {
    const stack = new SimulatedStack(1);
    onTestFinished(() => stack.close());
    await settled(stack.sim, stack.up({ seconds: 4 }).outcome);
    for (const machine of stack.machines.all) stack.machines.leave(machine, 90_000);
    const plan = planText({ ...stack.checkout, rate: 1, seconds: 7_200 });
    stack.storage.put(buckets.config, 'plan.yaml', plan);
    await stack.pass(3_600_000);

    const wokenMs = stack.sim.world.nowMs;
    expect(await settled(stack.sim, stack.up({ revision: 2 }).outcome, 900_000)).toMatchObject({ exitCode: 0 });
    const started = stack.records().filter(({ state }) => state === 'started');
    expect(started.map(({ warnings = [] }) => warnings.join().includes('time limit in 2 min'))).toEqual([
      false,
      true,
      false,
    ]);
    expect(stack.hits.filter(({ atMs, run }) => atMs > wokenMs && run !== started[2]!.run)).toEqual([]);
  },
);

it.for(['upload', 'up'])(
  'a failed %s stops no machine in vain without saying so',
  { tags: 'long' },
  async (command) => {
    const stack = new SimulatedStack(1);
    onTestFinished(() => stack.close());
    const { machines, sim, storage } = stack;
    await settled(sim, stack.up({ seconds: 2 }).outcome);
    await stack.pass(20_000);
    for (const machine of machines.all) machines.leave(machine, 300_000);
    storage.put(buckets.config, 'pages.csv', 'overwritten');
    const deployed = await stack.load(stack.checkout, {});
    const run = async (): Promise<string> => {
      if (command === 'up') {
        const { lines, outcome } = stack.up({ revision: 2, keys: { wait: false } });
        return settled(sim, outcome, 900_000).then(() => lines.join('\n'));
      }
      const { context, lines } = stack.command();
      await settled(sim, uploadAndWake(context, stack.outputs(), deployed, []).catch(String), 900_000);
      return lines.join('\n');
    };
    const { write } = storage;
    const refuse = (): Promise<never> => Promise.reject(new GoogleFailure('permanent', 'no access'));
    const runWithout = (object: RegExp): Promise<string> => {
      const broken = vi
        .spyOn(storage, 'write')
        .mockImplementation((...given) => (object.test(given[1]) ? refuse() : write(...given)));
      return run().finally(() => broken.mockRestore());
    };

    const withoutFiles = vi.spyOn(storage, 'writeFile').mockImplementation(refuse);
    expect(await run()).not.toContain('restart');
    withoutFiles.mockRestore();
    expect(machines.asked).toEqual({ stop: 0, start: 0 });
    const printed = await runWithout(/^plan\.yaml$/);
    // An update tries its upload three times.
    expect(printed.split('the baseline is').length - 1).toBe(command === 'up' ? 1 : 0);
    expect(printed).toMatch(/warning: .* leaves \S+, \S+, \S+ stopped; .*repeat this command/);
    expect(machines.asked).toEqual({ stop: 3, start: 0 });
    await run();
    expect(machines.asked).toEqual({ stop: 3, start: 3 });
  },
);
