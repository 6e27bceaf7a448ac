import { warningCodes } from '../../../../node/src/load/plan/warning-codes.ts';
import { Random } from '../../world/random.ts';
import { checkEqual } from '../difference.ts';
import { machineValues } from '../plan.ts';
import { accept, type Accepted, type Build } from '../run/simulated.ts';
import type { WrittenPlan } from '../write.ts';

/** Generated plans are valid and have few secrets, so these edits give the rules, warnings and masks something to find. */
const edits: readonly ((text: string, random: Random) => string)[] = [
  (text) => text,
  (text) => text.replace(/\b[fpk]0\b/g, 'password').replace(/\b(?:q|[fpk]1)\b/g, 'api_key'),
  (text, random) => inPlaceholders(text, random, () => '${unknown}'),
  (text, random) => inPlaceholders(text, random, (name) => random.pick([`x{{${name}}}`, `x$${name}`, `x#{${name}}`])),
  (text, random) => inPlaceholders(text, random, () => random.pick(['${uuid}', 'token=${user}', '${env.OTHER}'])),
];

const inPlaceholders = (text: string, random: Random, change: (name: string) => string): string =>
  text.replace(/\$\{([\w.]+)\}/g, (found, name: string) => (random.chance(0.3) ? change(name) : found));

/**
 * Removes what differs from 0.9.0 on purpose:
 * - An assertion no longer says which key had its path.
 * - A part of a list or a map needs no `dyn` around it in any field.
 * - The warnings about requests that are now sent rightly, fail, or are refused, are gone. So is that about
 *   rows that are certain to run out.
 * - The advice about a missing Content-Type has other words.
 */
function withoutIntendedChanges(accepted: Accepted['plan']): Accepted['plan'] {
  const json = JSON.stringify(accepted)
    .replaceAll(',"hasKeyOfType":true', '')
    .replace(/\$\{dyn\(([\w.[\]]+)\)\}/g, '$${$1}')
    .replace(
      /write it under (\\"\w+\\") instead of \\"body\\", or add the header/g,
      'add the header, or write the body under $1',
    );
  const { warnings: all = [], ...plan } = JSON.parse(json) as Accepted['plan'];
  const warnings = all.filter(({ code }) => warningCodes.includes(code) && code !== 'too_few_unique_rows');
  return warnings.length === 0 ? plan : { ...plan, warnings };
}

/** Returns all that a build derives from the fields of a plan, or its problems. */
async function readingOf(build: Build, written: WrittenPlan) {
  const accepted = await accept(build, written);
  if (typeof accepted === 'string') return { problems: accepted };
  const plan = withoutIntendedChanges(accepted.plan);
  const secrets = new build.RunSecrets(plan, machineValues);
  const names = [...new Set(written.text.match(/[\w.]+/g))];
  return {
    warnings: plan.warnings,
    masks: { values: [...secrets.mask.known].sort(), variables: names.filter((name) => secrets.holdsSecret(name)) },
    shownPlan: build.maskPlan(written.text),
    stored: build.toStoredPlan(plan),
    traffic: build.trafficOf(plan),
  };
}

/** Throws a `Difference` unless both builds refuse, warn, mask, store and estimate alike. Returns notes for the summary. */
export async function compareReadings(
  release: Build,
  current: Build,
  written: WrittenPlan,
  seed: number,
): Promise<string[]> {
  if (typeof (await accept(release, written)) === 'string') return ['the release refuses the plan'];
  const notes = [];
  for (const [at, edit] of edits.entries()) {
    const edited = { ...written, text: edit(written.text, new Random(seed, 'edits')) };
    const [expected, found] = [await readingOf(release, edited), await readingOf(current, edited)];
    // The release took an unknown variable in a general header or an assertion for text.
    if (found.problems?.includes('(for text, write')) continue;
    for (const key of Object.keys({ ...expected, ...found }) as (keyof typeof found)[])
      checkEqual(found[key], expected[key], `a plan has the ${key} that the release finds`, `edit ${at}`);
    if (found.problems !== undefined) notes.push('refuses the same');
    if (found.warnings !== undefined) notes.push('warns the same');
    if (found.masks?.variables.some((name) => /^[a-z]\d+$/.test(name))) notes.push('masks the same');
  }
  return notes;
}
