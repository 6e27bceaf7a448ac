import { Command } from 'commander';
import { installProgram } from '../test/integration/stored-data/record/program.ts';
import { recordRelease } from '../test/integration/stored-data/record/record-release.ts';
import { exitOnSignals } from '../test/support/end-with-us.ts';

exitOnSignals();
await new Command('scripts/record-release')
  .description(
    "Run a commit's tutti on this machine, and save what it stores in test/integration/stored-data/releases, under its " +
      'version. This takes about three minutes, and needs PostgreSQL, Go and micromamba.',
  )
  .argument('<commit>', 'the released commit, or its tag')
  .option('--as <version>', 'its version, if its package.json has another one')
  .action(async (commit: string, options: { readonly as?: string }) => {
    const program = await installProgram(commit, options.as);
    const archive = await recordRelease(program, (step) => process.stdout.write(`${step}\n`));
    process.stdout.write(`Wrote ${archive}\n`);
  })
  .parseAsync();
