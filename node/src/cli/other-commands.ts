import type { Command } from 'commander';
import { addApiServerCommand } from './api-server.ts';
import { addCapacityCommand } from './capacity/command.ts';
import { addCloudCommand } from './cloud.ts';
import { addClusterAdminCommand } from './cluster-admin.ts';
import { addClusterCommands } from './cluster.ts';
import { addCompletionCommands } from './completion.ts';
import { addCredentialsCommand } from './credentials.ts';
import { addImportCommand } from './import/command.ts';
import { addNodeCommand } from './node.ts';
import { addPrecompileCommand } from './precompile.ts';
import { addRecoverCommand } from './recover.ts';
import { addRestartCommand } from './restart.ts';
import { addResultCommands } from './results/commands.ts';
import { addScaleCommand } from './scale.ts';
import { addTryCommand } from './try.ts';
import { addWatchCommand } from './watch.ts';

export { expandSwitches } from './node.ts';

/** Adds all commands but `run` and `validate`, in the order in which the help lists them. */
export function addOtherCommands(program: Command): void {
  addImportCommand(program);
  addTryCommand(program);
  addCapacityCommand(program);
  addResultCommands(program);
  addNodeCommand(program);
  addClusterCommands(program);
  addWatchCommand(program);
  addCloudCommand(program);
  addClusterAdminCommand(program);
  addApiServerCommand(program);
  addScaleCommand(program);
  addRestartCommand(program);
  addCredentialsCommand(program);
  addRecoverCommand(program);
  addCompletionCommands(program);
  addPrecompileCommand(program);
}
