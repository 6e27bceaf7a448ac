import { writeFileSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';
import { pathToFileURL } from 'node:url';
import { isCredentialName } from '../../import/values/secrets.ts';
import { messageOf, TuttiError } from '../../lib/errors.ts';
import { asArgument } from '../../lib/text/shell-argument.ts';
import { visibleText } from '../../lib/escape/terminal.ts';
import type { PlanOverrides } from '../../load/editing.ts';
import { isOutside } from '../../load/plan/plan-files.ts';
import { isVariableName } from '../../load/syntax/template.ts';
import { manualFolder } from '../help/manual.ts';
import { printNote } from '../output.ts';
import { envNamesIn } from '../plan/pass-env.ts';
import { checkUrlPlan } from '../plan/plan-file.ts';
import { commentedPlan } from './commented-plan.ts';
import { isUrl, type RequestOptions, urlHint } from './request-options.ts';
import { originsOf, planForUrl, planFromEnv } from './url-plan.ts';
import type { Exported } from './encode-credentials.ts';

export interface InitOptions extends PlanOverrides, RequestOptions {
  readonly out: string;
}

const sampleUrl = 'http://localhost:3000/';

/** Runs `tutti init`. Rejects as `planForUrl` does, with SETTINGS_INVALID if the file exists, or with OUTPUT_FAILED. */
export async function init(url: string | undefined, { out, ...options }: InitOptions): Promise<void> {
  if (url !== undefined && !isUrl(url)) {
    const hint = urlHint(url) ?? `expected a URL such as ${sampleUrl}; to name the plan's file, use --out`;
    throw new TuttiError('SETTINGS_INVALID', `URL: ${hint}`);
  }
  const saving = { folder: dirname(out), exported: exportedCredentials() };
  const written = options.fromEnv
    ? await planFromEnv(process.env, options, saving)
    : await planForUrl(url ?? sampleUrl, options, saving);
  const { plan } = await checkUrlPlan(written, {});
  const variables = envNamesIn(plan);
  const file = out === '-' ? 'PLAN' : asArgument(out);
  const passed = variables.length === 0 ? '' : ` --pass-env ${variables.join()}`;
  const commands = ['try', 'run'].map((command) => `tutti ${command} ${file}${passed}`);
  const text = commentedPlan(written.document, commands, schemaFrom(saving.folder));
  if (out === '-') process.stdout.write(text);
  else create(out, text);

  if (out !== '-') printNote(`wrote ${out}`);
  if (url === undefined && !options.fromEnv)
    printNote(`It requests ${sampleUrl}; change baseUrl and path to those of your service.`);
  const unset = variables.filter(
    (name) => process.env[name] !== (written.credentials[name] ?? process.env[name] ?? ''),
  );
  if (unset.length > 0) printNote('The plan reads your credentials from the environment.');
  for (const name of unset) {
    printNote(`Set the value from ${originsOf(written, name).join(' and ')}:`);
    printNote(`  export ${name}=...`);
  }
  printNote('Send its request once, and then run it:');
  for (const command of commands) printNote(`  ${command}`);
}

/** Finds the variables that the shell may have expanded in "Bearer $TOKEN". A password may equal USER or PWD by chance. */
const exportedCredentials = (): Exported =>
  new Map(
    Object.entries(process.env)
      .filter(([name]) => name !== 'PWD' && isVariableName(name) && isCredentialName(name))
      .map(([name, value = '']) => [value, name] as const)
      .reverse(),
  );

/** If tutti is installed in the project, a relative path also works on the machines of colleagues. */
function schemaFrom(folder: string): string | null {
  const manual = manualFolder();
  if (manual === null) return null;
  const schema = join(manual, 'plan.schema.json');
  const path = relative(folder, schema).replaceAll(sep, '/');
  return isOutside(relative('.', schema)) || /\s/.test(path) ? pathToFileURL(schema).href : path;
}

function create(file: string, text: string): void {
  try {
    writeFileSync(file, text, { flag: 'wx' });
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'EEXIST')
      throw new TuttiError('SETTINGS_INVALID', `${visibleText(file)} exists; choose another name with --out`);
    throw new TuttiError('OUTPUT_FAILED', `cannot write ${visibleText(file)}: ${messageOf(cause)}`, { cause });
  }
}
