import type { Command } from 'commander';
import { apiServerSettings } from '../../settings/api-server.ts';
import { credentialsSettings } from '../../settings/credentials.ts';
import { checkNodeSettings, readSettings, readSettingsFolder } from '../../settings/read.ts';
import { settings, type SettingName } from '../../settings/schema.ts';
import { fail, printNote } from '../output.ts';
import { addFlags, flagsOf, SettingOption } from './setting-flags.ts';

/** These settings belong to other commands. */
const notForNodes: readonly string[] = [
  'metricsAddress',
  ...Object.keys(credentialsSettings),
  ...Object.keys(apiServerSettings),
];

/** Adds `tutti node`, with a flag for every setting that is not a secret. */
export function addNodeCommand(program: Command): void {
  const command = program.command('node').description('Run one node of a cluster until SIGINT or SIGTERM.');
  addFlags(
    command,
    (Object.keys(settings) as SettingName[]).filter((name) => !notForNodes.includes(name)),
  );
  command
    .addHelpText(
      'after',
      `
Secrets have no flags. Set CLUSTER_SECRET and API_AUTH_TOKEN, or name files with --secret-file and --api-auth-token-file.

Example, three nodes on one machine:
  NODES=a=127.0.0.1:7001,b=127.0.0.1:7002,c=127.0.0.1:7003
  tutti node --node-id a --nodes $NODES --bind-addr 127.0.0.1:7001 --health-addr 127.0.0.1:8081 \\
             --config-source api --data-dir /tmp/tutti/a
  (and the same for b and c with their own addresses and directories)
`,
    )
    .action(async (options: Record<string, string>) => {
      Object.assign(process.env, readSettingsFolder(process.env));
      let read = readSettings(process.env, flagsOf(options));
      if (read.settingsFrom !== null) {
        await (await import('../../server/keys/stored-settings.ts')).addStoredSettings(read, process.env, printNote);
        read = readSettings(process.env, flagsOf(options));
      }
      const { bindProblems } = await import('../../server/security.ts');
      const warnings = checkNodeSettings(read, process.env, bindProblems(read));
      const { runNode } = await import('../../server/run.ts');
      await runNode(read, warnings).catch(fail);
    });
}

/**
 * Rewrites switches as `--flag=true` or `--flag=false`, because commander would take the next argument as their value.
 * It leaves a command's plain options alone, even if they are named like a setting.
 */
export function expandSwitches(program: Command, args: readonly string[]): readonly string[] {
  const command = args
    .slice(2)
    .reduce((outer, word) => outer.commands.find((each) => each.name() === word) ?? outer, program);
  const meanings = new Map<string, string>(
    command.options
      .filter((option) => option instanceof SettingOption && option.optional)
      .map((option) => option.name())
      .flatMap((flag) => [[`--${flag}`, `--${flag}=true`] as const, [`--no-${flag}`, `--${flag}=false`] as const]),
  );
  return args.map((argument) => meanings.get(argument) ?? argument);
}
