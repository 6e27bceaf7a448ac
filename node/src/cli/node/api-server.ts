import type { Command } from 'commander';
import { apiServerSettings } from '../../settings/api-server.ts';
import { type Flags, readSettings } from '../../settings/read.ts';
import { settings, type SettingName } from '../../settings/schema.ts';
import { fail } from '../output.ts';
import { addFlags, flagsOf } from './setting-flags.ts';

const shared: readonly SettingName[] = ['apiAuthTokenFile', 'trustNetwork', 'insecure', 'logFormat', 'logLevel'];

/** Adds `tutti api-server`, which runs the nodes of a cluster and replaces those that fail. */
export function addApiServerCommand(program: Command): void {
  const command = program
    .command('api-server')
    .description('Run a cluster that heals itself: start its nodes, and replace those that fail.');
  addFlags(command, [...(Object.keys(apiServerSettings) as SettingName[]), ...shared]);
  command
    .addHelpText(
      'after',
      `
The nodes are processes on this machine, unless --provider says otherwise. They get all other settings from the environment of this
command. When it is stopped, it stops the nodes too, and the next start with the same directory brings back the same cluster.

Example:
  tutti api-server                  three nodes, the first at http://127.0.0.1:8080
  tutti scale 6 --wait              in another terminal
  tutti restart --rolling --wait
`,
    )
    .action(async (options: Record<string, string>) => {
      const flags = flagsOf(options);
      const read = readSettings(process.env, flags);
      const { runApiServer } = await import('../../api-server/run.ts');
      await runApiServer(read, { ...process.env, ...variablesOf(flags) }).catch(fail);
    });
}

/** Converts the flags to environment variables, which is how the nodes get them. */
const variablesOf = (flags: Flags): Record<string, string> =>
  Object.fromEntries(Object.entries(flags).map(([name, value]) => [settings[name as SettingName].env, value]));
