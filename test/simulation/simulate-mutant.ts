// Runs `npm run simulate` with a known bug in the core. simulate.long.test.ts uses it to see a failing seed reported.
import { allMutants } from './mutants/all-mutants.ts';
import { simulateByFlags } from './by-flags.ts';

await simulateByFlags(allMutants.find(({ name }) => name.startsWith('promises before persist'))!.create);
