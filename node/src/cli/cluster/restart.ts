import type { Command } from 'commander';
import { addChangeOptions, change, type ChangeOptions } from './scale.ts';

/** Adds `tutti restart`. */
export function addRestartCommand(program: Command): void {
  const command = program.command('restart').description('Restart the nodes that `tutti api-server` runs.');
  addChangeOptions(command.requiredOption('--rolling', 'one after the other, so that the cluster stays available'))
    .addHelpText('after', '\nExample:\n  tutti restart --rolling --wait\n')
    .action((options: ChangeOptions) =>
      change({ runningSince: 'now' }, () => 'the nodes are to restart, one after the other', options),
    );
}
