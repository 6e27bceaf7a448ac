import { parseArgs } from 'node:util';
import { undo } from '../../support/edited-sources.ts';
import { undoneAtNight, undoneFixes, undoneInGate } from './undone-fixes.ts';

// scripts/with-node test/simulation/stack/simulate.ts [--from SEED] [--seeds COUNT] [--only-nights | --revisions] [--undo FIX]
const { values } = parseArgs({
  options: {
    from: { type: 'string', default: '1' },
    seeds: { type: 'string', default: '20' },
    'only-nights': { type: 'boolean' },
    revisions: { type: 'boolean' },
    undo: { type: 'string' },
  },
});
if (values.undo !== undefined) undo(undoneFixes, values.undo);
const { runHistory, usualLength } = await import('./history.ts');
const { runRevisions } = await import('./revisions.ts');
const run = values.revisions === true || (values.undo ?? '') in undoneInGate ? runRevisions : runHistory;
const onlyNights = values['only-nights'] === true || (values.undo ?? '') in undoneAtNight;
const day = values.undo === undefined ? usualLength : { ...usualLength, nights: 0 };
const length = onlyNights ? { operations: 0, nights: 8 } : day;

const outcomes = new Map<string, number>();
for (let seed = Number(values.from); seed < Number(values.from) + Number(values.seeds); seed++) {
  const kinds = await run(seed, length).catch((error: unknown) => {
    const { message } = error as Error;
    // An undone fix may break further promises, so the search goes on for the one that it is known for.
    if (values.undo !== undefined && !undoneFixes[values.undo]!.foundAs.test(message.split('\n')[0]!)) return [];
    process.stdout.write(`${message}\n`);
    process.exit(1);
  });
  for (const kind of kinds) outcomes.set(kind, (outcomes.get(kind) ?? 0) + 1);
  process.stderr.write(`seed ${seed} is done\n`);
}
for (const kind of [...outcomes.keys()].sort()) process.stdout.write(`${kind}: ${outcomes.get(kind)!}\n`);
