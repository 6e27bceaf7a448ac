import type { Command } from 'commander';
import { credentialsSettings } from '../../settings/credentials.ts';
import { idleCredentialsSettings } from '../../settings/idle.ts';
import { readCredentialsSettings } from '../../settings/read.ts';
import type { SettingName } from '../../settings/schema.ts';
import { printLine, printNote } from '../output.ts';
import { addFlags, flagsOf } from './setting-flags.ts';

/** Adds `tutti credentials sync`, which copies a node's credentials from Secret Manager to files. */
export function addCredentialsCommand(program: Command): void {
  const credentials = program.command('credentials').description('Manage the keys and the API token of a node.');
  const sync = credentials
    .command('sync')
    .description('Copy the key, certificate, authorities and API token from Secret Manager to a folder, all at once.');
  addFlags(sync, Object.keys(credentialsSettings) as SettingName[]);
  sync
    .addHelpText(
      'after',
      `
The command authenticates with the Application Default Credentials. On Google Cloud these belong to the machine's service account
and need no setup. It exits with 0 when the folder contains the newest versions, with 1 when it cannot fetch them, and with 104 when
a setting is invalid. With --credentials-watch-secs it runs until SIGTERM and retries what fails.

Example:
  tutti credentials sync --credentials-dir /run/tutti/credentials \\
    --credentials-keys-secret projects/my-project/secrets/tutti-dev-us-east1-1-keys
  tutti node --tls-cert-file /run/tutti/credentials/current/node.pem ...
`,
    )
    .action(async (options: Record<string, string>) => {
      const read = readCredentialsSettings(process.env, flagsOf(options));
      for (const warning of idleCredentialsSettings(read)) printNote(warning);
      const { runSync } = await import('../../server/keys/run-sync.ts');
      await runSync(read, printLine);
    });
}
