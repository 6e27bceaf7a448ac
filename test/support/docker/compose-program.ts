import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { condaProgram } from '../../apps/support/install.ts';

/** The first minor version of docker compose 2 that supports everything in docker-compose.yml. */
const oldestMinor = 24;

/**
 * Returns the command for docker compose: the installed plugin if it is new enough, otherwise the pinned version.
 * @throws Unavailable
 */
export async function findDockerCompose(): Promise<readonly string[]> {
  if (await isNewEnough()) return ['docker', 'compose'];
  return [await pinnedDockerCompose()];
}

/** Returns the path of the pinned version, which also runs without the docker command. @throws Unavailable */
export const pinnedDockerCompose = (): Promise<string> => condaProgram('docker-compose', 'docker-compose=2.40.1');

async function isNewEnough(): Promise<boolean> {
  try {
    const { stdout } = await promisify(execFile)('docker', ['compose', 'version', '--short']);
    const [major, minor] = stdout.replace(/^v/, '').split('.').map(Number);
    return major! > 2 || (major === 2 && minor! >= oldestMinor);
  } catch {
    return false; // There is no docker command, or it lacks this plugin.
  }
}
