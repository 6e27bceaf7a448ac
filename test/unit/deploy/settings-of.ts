import { checkBindAddresses } from '../../../node/src/server/security.ts';
import { checkNodeSettings, readSettings } from '../../../node/src/settings/read.ts';
import { settings } from '../../../node/src/settings/schema.ts';

type Environment = Readonly<Record<string, string>>;

/** Returns the problems and warnings that a node would report for these settings at its start. */
export function problemsOf(environment: Environment): readonly string[] {
  const known = new Set<string>(Object.values(settings).map(({ env }) => env));
  // The commands in a node's container read this one.
  known.add('TUTTI_PATIENCE_SECS');
  // A node ignores unknown variables without the prefix CLUSTER_, which may belong to other programs. In these files
  // they are mistakes.
  const unknown = Object.keys(environment)
    .filter((name) => !known.has(name))
    .map((name) => `${name}: unknown variable`);
  try {
    const read = readSettings(environment);
    const warnings = checkNodeSettings(read, environment);
    checkBindAddresses(read);
    return [...unknown, ...warnings];
  } catch (error) {
    return [...unknown, ...(error as Error).message.split('\n')];
  }
}
