import type { Command } from 'commander';
import { addApiServerCommand } from './node/api-server.ts';
import { addCapacityCommand } from './capacity/command.ts';
import { addCloudCommand } from './cloud.ts';
import { addClusterAdminCommand } from './cluster/cluster-admin.ts';
import { addClusterCommands } from './cluster/cluster.ts';
import { addCompletionCommands } from './completion.ts';
import { addCredentialsCommand } from './node/credentials.ts';
import { addImportCommand } from './import/command.ts';
import { addNodeCommand } from './node/node.ts';
import { addPrecompileCommand } from './node/precompile.ts';
import { addRecoverCommand } from './node/recover.ts';
import { addResultCommands } from './results/commands.ts';
import { addRestartCommand, addScaleCommand } from './cluster/scale.ts';
import { addTryCommand } from './try/try.ts';
import { addWatchCommand } from './cluster/watch.ts';

export { expandSwitches } from './node/node.ts';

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
