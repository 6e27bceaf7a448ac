import { resolve } from 'node:path';
import { condaProgram } from '../../apps/support/install.ts';
import { exists } from '../find-program.ts';
import { Unavailable } from '../unavailable.ts';

/**
 * Returns the path of Consul: the program that TUTTI_TEST_CONSUL names, or conda-forge's. Newer versions are not built
 * here, because they need Go modules without an open-source licence. @throws Unavailable
 */
export async function findConsul(): Promise<string> {
  const named = process.env.TUTTI_TEST_CONSUL ?? '';
  if (named === '') return condaProgram('consul', 'consul=1.7.3');
  if (await exists(named)) return resolve(named);
  throw new Unavailable(`TUTTI_TEST_CONSUL: there is no file ${named}; give the path of Consul's program`);
}
