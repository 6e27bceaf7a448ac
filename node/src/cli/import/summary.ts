import { shortList } from '../../lib/collections.ts';
import { asArgument } from '../../lib/text/shell-argument.ts';
import type { Imported } from '../../import/import-plan.ts';
import type { DraftNode } from '../../import/plan/draft-plan.ts';
import { formatCounted } from '../../lib/text/format-number.ts';

/** A recording of a large application can have hundreds of hard-coded ids. */
const maxFixed = 40;

export const section = (title: string, lines: readonly string[]): readonly string[] =>
  lines.length === 0 ? [] : ['', title, ...lines.map((line) => `  ${line}`)];

/** Returns the lines that say what an import did, and what to do next. `works` is the result of a replay. */
export function summaryOf(imported: Imported, plan: string, works?: boolean): readonly string[] {
  const { omissions, otherBases } = imported;
  const next =
    works === true ? 'Read the comments in the plan, then run it:' : 'Read the comments in the plan, then try it once:';
  const command =
    works === true
      ? `run ${asArgument(plan)}`
      : `try ${asArgument(plan)}${hasPauses(imported) ? ' --no-think-time' : ''}`;
  const passed = namesOf(imported, 'env.').join(',');
  return [
    headline(imported),
    ...section('Left out:', omissions.describeLeftOut()),
    ...section('Not translated:', omissions.describeUntranslated()),
    ...section('These look like ids, but are the same in every iteration:', shortList(omissions.fixed, maxFixed)),
    ...section('Besides its base URL, the plan also sends load to:', otherBases),
    ...section('The plan reads passwords and tokens from files. Create them:', secretCommands(imported)),
    ...section('The plan reads these from the environment:', environmentHints(imported)),
    ...section(next, [`${settingsOf(imported)}tutti ${command}${passed && ` --pass-env ${passed}`}`]),
    ...(works === undefined && imported.format === 'HAR'
      ? ['', 'Add --replay to check the plan against the site and correct wrong guesses.']
      : []),
  ];
}

function hasPauses({ scenarios }: Imported): boolean {
  const pauses = (node: DraftNode): boolean =>
    node.thinkTime !== undefined || ('steps' in node ? node.steps : (node.inner ?? [])).some(pauses);
  return scenarios.some(({ steps }) => steps.some(pauses));
}

function headline({ format, taken, extractions, omissions }: Imported): string {
  const total = taken + [...omissions.leftOut.values()].flat().length;
  const passed =
    extractions === 0 ? '' : `, and passes ${formatCounted(extractions, 'value')} from responses to later requests`;
  return `${format}: the plan has ${taken} of ${formatCounted(total, format === 'OpenAPI' ? 'operation' : 'request')}${passed}.`;
}

const namesOf = ({ needs }: Imported, prefix: 'secret.' | 'env.'): readonly string[] =>
  needs.filter((name) => name.startsWith(prefix)).map((name) => name.slice(prefix.length));

const environmentHints = (imported: Imported): readonly string[] =>
  namesOf(imported, 'env.').flatMap((name) => {
    const hint = imported.hints.get(`env.${name}`);
    return hint === undefined ? [] : [`${name}: ${hint}`];
  });

/** Returns the commands that create the files of the plan's secrets. */
export function secretCommands(imported: Imported): readonly string[] {
  const commands = namesOf(imported, 'secret.').map((name) => {
    // These lines get pasted into a shell, so a hint loses its special characters.
    const hint = imported.hints.get(`secret.${name}`)?.replace(/[^\p{L}\d /:._,-]/gu, '');
    return `printf %s '${hint ?? '...'}' > secrets/${name}`;
  });
  return commands.length === 0 ? [] : ['mkdir -p secrets', ...commands];
}

function settingsOf(imported: Imported): string {
  const variables = namesOf(imported, 'env.');
  return [
    ...variables.map((name) => `${name}=...`),
    ...(namesOf(imported, 'secret.').length > 0 ? ['PLAN_SECRETS_DIR=secrets'] : []),
  ]
    .map((setting) => `${setting} `)
    .join('');
}
