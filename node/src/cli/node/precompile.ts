import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { basename, dirname, join } from 'node:path';
import type { Command } from 'commander';

/**
 * Adds `tutti precompile`, for building images. It loads the code that the other commands load later, so that Node.js
 * caches the compiled form (NODE_COMPILE_CACHE). Only processes with the same V8 options can use that cache, so run
 * this through node/bin/tutti, which sets the options of a node. Generators run without these options, so the command
 * also starts a generator.
 */
export function addPrecompileCommand(program: Command): void {
  program.command('precompile', { hidden: true }).action(async () => {
    await Promise.all([
      import('../../server/run.ts'),
      import('../../server/keys/run-sync.ts'),
      import('../../load/running.ts'),
      import('../../outputs/metrics-port.ts'),
      import('../plan/validate.ts'),
      import('../url/url-plan.ts'),
      import('../results/own-history.ts'),
      import('../terminal/command-log.ts'),
      import('../../load/parsing.ts'),
      loadGenerator(),
      loadGenerator('reading'),
    ]);
  });
}

/** Starts a generator with a closed channel, or the thread in its `subfolder`. It loads everything, then exits normally. */
async function loadGenerator(subfolder = ''): Promise<void> {
  const { generatorCommand, generatorEntry } = await import('../../load/running.ts');
  const [node, ...args] = generatorCommand(join(dirname(generatorEntry), subfolder, basename(generatorEntry)));
  const generator = spawn(node!, args, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
  generator.disconnect();
  const [code] = (await once(generator, 'exit')) as [number | null];
  if (code !== 0) throw new Error(`the generator exited with ${code ?? 'a signal'} before it had loaded its code`);
}
