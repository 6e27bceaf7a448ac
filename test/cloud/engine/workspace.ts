import { chmodSync, copyFileSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { PulumiPrograms } from '../../support/pulumi/find.ts';

const checkout = fileURLToPath(new URL('../../../', import.meta.url));

/** A provider that is already running. */
export interface RunningProvider {
  readonly name: string;
  readonly version: string;
  /** Its port on loopback. */
  readonly port: number;
}

/** The folder of the Pulumi program, and the environment in which the engine runs it. */
export interface Workspace {
  readonly folder: string;
  readonly environment: Readonly<Record<string, string>>;
}

/**
 * Creates a workspace with the Pulumi program of this checkout. The program is linked into a separate directory, since
 * the engine writes the configuration of a stack beside it. The engine keeps its state and looks for plugins there as
 * well.
 */
export function makeWorkspace(
  directory: string,
  { cli, languageHost }: PulumiPrograms,
  providers: readonly RunningProvider[],
): Workspace {
  const [bin, home, state, folder] = ['bin', 'home', 'state', 'infra'].map((name) => join(directory, name)) as [
    string,
    string,
    string,
    string,
  ];
  for (const path of [bin, home, state, folder]) mkdirSync(path, { recursive: true });
  symlinkSync(cli, join(bin, 'pulumi'));
  // This version of the language host reads its options from the command line, while newer engines send them in the
  // protocol.
  const nodeargs = `$(sed -n 's/^ *nodeargs: //p' Pulumi.yaml 2>/dev/null)`;
  writeProgram(
    join(bin, 'pulumi-language-nodejs'),
    `exec '${languageHost}' -typescript=false -nodeargs="${nodeargs}" "$@"`,
  );
  symlinkSync(join(checkout, 'node_modules'), join(directory, 'node_modules'));
  for (const name of readdirSync(join(checkout, 'infra'))) {
    if (name.startsWith('Pulumi.')) continue;
    symlinkSync(join(checkout, 'infra', name), join(folder, name));
  }
  copyFileSync(join(checkout, 'infra/Pulumi.yaml'), join(folder, 'Pulumi.yaml'));
  for (const provider of providers) installPlugin(home, provider);
  return {
    folder,
    environment: {
      // Users have their machine's Node.js on the PATH, and not that of the clone, which npm adds for its scripts.
      PATH: [bin, ...(process.env.PATH ?? '').split(delimiter).filter((one) => !one.includes('node_modules'))].join(
        delimiter,
      ),
      // Each command loads the program and Pulumi's libraries anew.
      NODE_COMPILE_CACHE: join(homedir(), '.cache/tutti/compiled'),
      PULUMI_HOME: home,
      PULUMI_BACKEND_URL: `file://${state}`,
      PULUMI_CONFIG_PASSPHRASE: 'for a rehearsal',
      PULUMI_SKIP_UPDATE_CHECK: 'true',
      // Enables --event-log, which is hidden otherwise.
      PULUMI_DEBUG_COMMANDS: 'true',
      // A missing plugin must fail at once instead of being downloaded.
      PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: 'true',
    },
  };
}

/** Installs a plugin that only prints the port of the running provider, which the engine reads from its output. */
function installPlugin(home: string, { name, version, port }: RunningProvider): void {
  const folder = join(home, `plugins/resource-${name}-v${version}`);
  const program = join(folder, `pulumi-resource-${name}`);
  mkdirSync(folder, { recursive: true });
  // It ends with the engine, because a test may kill the engine before that can stop its plugins.
  writeProgram(program, `echo ${port}\nexec tail --pid=$PPID -f /dev/null`);
}

function writeProgram(path: string, script: string): void {
  writeFileSync(path, `#!/bin/sh\n${script}\n`);
  chmodSync(path, 0o755);
}
