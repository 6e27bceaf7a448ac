import { createInterface } from 'node:readline';
import { groupBy, shortList } from '../../lib/collections.ts';
import type { Imported, Importer } from '../../import/import-plan.ts';
import { type DraftStep, stepsOf } from '../../import/plan/draft-plan.ts';
import type { PlayResult } from '../../import/replay/attempt.ts';
import { createPlay, locatedPlan } from '../../import/replay/play.ts';
import { mayChange, type Proof, proofsOf } from '../../import/replay/proof.ts';
import { maxPlays, replay } from '../../import/replay/replay.ts';
import { TuttiError } from '../../lib/errors.ts';
import { clip } from '../../lib/text/clip.ts';
import { formatCounted } from '../../lib/text/format-number.ts';
import type { SecretValues } from '../../load/plan/secrets.ts';
import { scanTemplate } from '../../load/syntax/template.ts';
import { readSecretValues } from '../../load/running.ts';
import { TrafficMask } from '../../load/secrets/traffic-mask.ts';
import { readSettings } from '../../settings/read.ts';
import type { Settings } from '../../settings/schema.ts';
import { printNote } from '../output.ts';
import { secretCommands, section } from './summary.ts';

export interface ReplayOutcome {
  readonly imported: Imported;
  /** Whether every step got the expected response and no work was left out, and the lines that tell the user. */
  readonly works: boolean;
  readonly verdict: readonly string[];
}

/**
 * Describes the replay, asks for confirmation unless `yes` is set, and replays. Before it sends anything, it rejects
 * with NOT_SET_UP if a secret is missing, and with SETTINGS_INVALID if it cannot ask or the user declines.
 */
export async function replayImport(
  importer: Importer,
  first: Imported,
  { yes, canAsk }: { readonly yes: boolean; readonly canAsk: boolean },
): Promise<ReplayOutcome> {
  const settings = readSettings(process.env, {});
  const ofMachine = await machineValues(first, settings);
  const secretsOf = (imported: Imported): SecretValues => ({ ...imported.secrets, ...ofMachine });
  const secrets = secretsOf(first);
  const originOf = originFinder(first, secrets);
  const origins = [...new Set([locatedPlan(first, secrets).baseUrl, ...first.otherBases].map(originOf))].filter(
    (origin) => origin !== '',
  );
  for (const line of announcement(first, origins, originOf)) printNote(line);
  if (!yes) await confirm(canAsk);
  const asExpected = `respond as ${first.format === 'HAR' ? 'recorded' : first.format === 'OpenAPI' ? 'documented' : 'expected'}`;
  const count = ({ same, total }: PlayResult): string => `${same} of ${total} steps ${asExpected}`;
  const mask = new TrafficMask();
  const shown = (detail: string): string => clip(mask.excerpt(detail), 300);
  const inputs = { ...settings, mask };
  let plays = 0;
  const { imported, ...result } = await replay(importer, createPlay(origins, secretsOf, inputs), (played, next) => {
    const differs =
      played.differing === null
        ? ''
        : `; in "${played.differing.step.name}", ${shown(played.differing.difference.details[0]!)}`;
    printNote(`Attempt ${++plays}: ${count(played)}${differs}.${next === null ? '' : ` The next attempt ${next}.`}`);
  });
  printNote('');
  const missing = imported.format === 'OpenAPI' ? [] : shortList(imported.omissions.missingWork, 3);
  const lack =
    missing.length === 0
      ? ''
      : `The plan does less than the ${first.format === 'HAR' ? 'recording' : 'file'}, because it leaves out ${missing.join(', ')}. `;
  const outcome = `${count(result)}${result.users > 1 ? ', with two users at once' : ''}.`;
  const suspects = section(
    'These requests of the replay may have changed a recorded item. Check the items that you recorded:',
    shortList(result.suspects.map(describe), maxChanges),
  );
  if (result.differing === null) {
    const { lines, total } = describeProofs(imported, shown);
    return { imported, works: lack === '', verdict: [...lines, ...suspects, '', lack + outcome + total] };
  }
  const { step, difference } = result.differing;
  const details = difference.details.map((detail) => `  ${shown(detail)}`);
  const cause =
    difference.cause === null
      ? 'The replay cannot tell why. Run tutti try to see the responses.'
      : `Likely cause: ${difference.cause}.`;
  const headline = `${outcome} The first that does not is "${step.name}":`;
  return {
    imported,
    works: false,
    verdict: [...suspects, '', headline, ...details, lack + cause],
  };
}

/** Returns a line for each change, and the sentence that sums them up. */
function describeProofs(
  imported: Imported,
  shown: (text: string) => string,
): { readonly lines: readonly string[]; readonly total: string } {
  const proofs = proofsOf(imported);
  const linesOf = (some: readonly Proof[]): readonly string[] =>
    [...groupBy(some, ({ step, detail }) => `${step.baseName!} ${step.source} ${detail}`).values()].map((alike) => {
      const [{ step, detail }] = alike as [Proof];
      return `${describe(step)}${alike.length > 1 ? `, ${alike.length} times` : ''}: ${shown(detail)}`;
    });
  const [confirmed, open] = [proofs.filter((each) => each.isConfirmed), proofs.filter((each) => !each.isConfirmed)];
  const advice = open.length > 0 ? '; look for the others in the application' : '';
  return {
    lines: [...section('Confirmed by reading back:', linesOf(confirmed)), ...section('Not confirmed:', linesOf(open))],
    total:
      proofs.length === 0
        ? ''
        : ` Confirmed: ${confirmed.length} of ${formatCounted(proofs.length, 'change')}${advice}.`,
  };
}

const describe = ({ name, source, request }: DraftStep): string =>
  name.startsWith(request.method) || source === '' ? name : `${name} (${source.replace(/ [^/ ]+\//, ' /')})`;

/**
 * Reads from this machine the values that the imported file cannot supply. An OpenAPI file has only examples, and the
 * secrets in curl commands and Postman collections may be stale.
 */
async function machineValues(imported: Imported, settings: Settings): Promise<SecretValues> {
  const { format, needs, secrets } = imported;
  const usesFile = format === 'HAR' || (format !== 'OpenAPI' && settings.planSecretsDir === null);
  const names = needs.filter((name) => !usesFile || secrets[name] === undefined);
  try {
    return await readSecretValues(names, { settings, environment: process.env, machine: () => 'nothing was sent' });
  } catch (error) {
    const title = 'The replay reads passwords and tokens from files. Create them, and set PLAN_SECRETS_DIR=secrets:';
    for (const line of section(title, secretCommands(imported)).slice(1)) printNote(line);
    throw error;
  }
}

/** Returns a function that finds the origin of a step's base, which may be relative or contain `${env.NAME}`. */
function originFinder(imported: Imported, secrets: SecretValues): (base: string) => string {
  const { baseUrl } = locatedPlan(imported, secrets);
  return (base) => {
    const isOther = imported.otherBases.includes(base) || imported.otherBases.includes(URL.parse(base)?.origin ?? '');
    const filled = scanTemplate(base).parts.map((part) =>
      typeof part === 'string' ? part : (secrets[part.variable] ?? ''),
    );
    return URL.parse(isOther ? filled.join('') : baseUrl)?.origin ?? '';
  };
}

/** A long list would push the hosts off the screen. */
const maxChanges = 30;

function announcement(
  { scenarios, format }: Imported,
  origins: readonly string[],
  originOf: (base: string) => string,
): readonly string[] {
  const steps = stepsOf(scenarios);
  const hasSecret = (value: unknown): boolean => /\bsecret\.\w/.test(JSON.stringify(value ?? null));
  const withSecrets = steps.flatMap(({ request, auth, message }) => [
    ...(hasSecret(request) ? [originOf((message?.connection.request ?? request).base)] : []),
    ...(hasSecret(auth) ? [originOf(auth!.tokenUrl ?? request.base)] : []),
  ]);
  const changes = steps.filter(mayChange).map((step) => describe({ ...step, name: step.baseName! }));
  const hosts = origins.map((origin) =>
    withSecrets.includes(origin) ? `${origin}, with a password or a token` : origin,
  );
  return [
    `The replay runs the plan up to ${maxPlays} times${format === 'HAR' ? ', with one or two users' : ''}. Each attempt really logs in, and creates and changes data.`,
    ...section('It sends requests to:', hosts),
    ...section('These requests change something:', shortList(changes, maxChanges)),
    '',
  ];
}

/** The terminal keeps its normal mode, so that Ctrl-C stays a signal. The end of the input means no. */
async function confirm(canAsk: boolean): Promise<void> {
  if (!canAsk || !process.stdin.isTTY || !process.stderr.isTTY)
    throw new TuttiError(
      'SETTINGS_INVALID',
      'Nothing was sent, because there is no terminal to ask for confirmation. Add --yes to replay.',
    );
  process.stderr.write('Replay? [y/N] ');
  const lines = createInterface({ input: process.stdin, terminal: false });
  const { value = '' } = await lines[Symbol.asyncIterator]().next();
  lines.close();
  if (!/^y(?:es)?$/i.test(value.trim()))
    throw new TuttiError(
      'SETTINGS_INVALID',
      'Nothing was sent or written. Without --replay, the command only writes the plan.',
    );
}
