import { condaProgram } from '../../apps/support/install.ts';

/** Returns the path of Nomad. Versions from 1.7 on have no open-source licence. @throws Unavailable */
export const findNomad = (): Promise<string> => condaProgram('nomad', 'nomad=1.6.3');
