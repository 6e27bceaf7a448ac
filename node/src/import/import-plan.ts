import { TuttiError } from '../lib/errors.ts';
import { parsePlan } from '../load/plan/parse.ts';
import { secretsIn } from '../load/plan/secrets.ts';
import { type Draft, type DraftStep, type ImportOptions, type Reader, stepsOf, withoutSteps } from './draft.ts';
import { withOrigin, withPlanHeaders } from './headers.ts';
import { Omissions, tooLarge } from './omissions.ts';
import { type Format, recognize } from './recognize.ts';
import { hasStandIn } from './request.ts';
import { Secrets } from './secrets.ts';
import { baseOf, writePlan, type WrittenPlan } from './write-plan.ts';

export const importLimits = {
  /** A file is parsed as a whole, which takes several times its size in memory. */
  fileBytes: 300 * 1024 * 1024,
  /** Leaves room for groups, which count as steps of a plan too. */
  steps: 450,
} as const;

export interface Imported {
  readonly format: Format;
  /** The text of a valid plan. */
  readonly plan: string;
  /** The requests or operations of the file that the plan sends. */
  readonly taken: number;
  readonly extractions: number;
  /** What the plan reads from the machine, such as `secret.password`. */
  readonly needs: readonly string[];
  /** For each of them, what the user has to supply. */
  readonly hints: ReadonlyMap<string, string>;
  /** The addresses that get requests besides the base URL. */
  readonly otherBases: readonly string[];
  readonly omissions: Omissions;
}

/** The options that only one format has. */
const formatOfOption = {
  host: 'HAR',
  static: 'HAR',
  tag: 'OpenAPI',
  path: 'OpenAPI',
  deletes: 'OpenAPI',
  environment: 'Postman',
} as const;

/**
 * Turns a HAR file, curl commands, an OpenAPI document or a Postman collection into a plan, without any effect. Rejects
 * with PLAN_INVALID if the text is none of these or yields no step, and with SETTINGS_INVALID for another format's option.
 */
export async function importPlan(text: string, options: ImportOptions = {}): Promise<Imported> {
  const { format, content } = recognize(text);
  for (const [option, owner] of Object.entries(formatOfOption))
    if (option in options && owner !== format)
      throw new TuttiError('SETTINGS_INVALID', `--${option} is for ${owner}, but this is ${format}; leave it out`);
  const [omissions, secrets] = [new Omissions(), new Secrets()];
  const draft = (await readers[format]())(content, { options, omissions, secrets });
  const steps = stepsOf(draft.scenarios);
  for (const step of steps) step.request = secrets.hideNamed(withPlanHeaders(step.request, omissions));
  secrets.hideKnown(steps.map(({ request }) => request)).forEach((request, at) => (steps[at]!.request = request));
  const base = baseOf(steps);
  if (options.baseUrl !== undefined)
    for (const step of steps) step.request = withOrigin(step.request, base, options.baseUrl);
  for (const { request, source } of steps)
    if (hasStandIn(request)) omissions.note('uploads with a stand-in for their content', source);
  return { format, omissions, ...validPlan(draft, options, omissions) };
}

const readers: Readonly<Record<Format, () => Promise<Reader>>> = {
  HAR: async () => (await import('./har/read-har.ts')).readHar,
  curl: async () => (await import('./curl/read-curl.ts')).readCurl,
  OpenAPI: async () => (await import('./openapi/read-openapi.ts')).readOpenApi,
  Postman: async () => (await import('./postman/read-postman.ts')).readPostman,
};

const refuse = (message: string): TuttiError => new TuttiError('PLAN_INVALID', message);

/** Writes the plan, and leaves out steps until it is valid. */
function validPlan(
  whole: Draft,
  { baseUrl }: ImportOptions,
  omissions: Omissions,
): Omit<Imported, 'format' | 'omissions'> {
  const without = (draft: Draft, refusals: readonly Refusal[]): Draft => {
    for (const { step, problem } of refusals) {
      if (step.source === '') continue;
      if (problem === undefined) omissions.leaveOut(tooLarge, step.source);
      else omissions.leaveOut('not possible in a plan', `${step.source}: ${problem}`);
    }
    return { ...draft, scenarios: withoutSteps(draft.scenarios, new Set(refusals.map(({ step }) => step))) };
  };
  let draft = without(whole, stepsAfter(whole, importLimits.steps));
  for (;;) {
    const steps = stepsOf(draft.scenarios);
    if (steps.length === 0) throw refuse(['it has no request to import', ...omissions.describeLeftOut()].join('\n'));
    const written = writePlan(draft, baseUrl);
    const parsed = parsePlan(written.text);
    if (parsed.ok) {
      const needs = secretsIn(parsed.plan);
      return {
        plan: written.text,
        taken: steps.filter(({ source }) => source !== '').length,
        extractions: steps.reduce((sum, { extract }) => sum + extract.length, 0),
        needs,
        hints: new Map([...hintsOf(needs, steps), ...(draft.hints ?? [])]),
        otherBases: written.otherBases,
      };
    }
    const refusals = stepsWithProblems(parsed.problems, written);
    // Problems that belong to no step are about the size of the whole plan.
    draft = without(draft, refusals.length > 0 ? refusals : stepsAfter(draft, Math.floor(steps.length * 0.9)));
  }
}

/** A step that cannot stay. Without a problem of its own, the plan has no room for it. */
interface Refusal {
  readonly step: DraftStep;
  readonly problem?: string;
}

const stepsAfter = ({ scenarios }: Draft, count: number): readonly Refusal[] =>
  stepsOf(scenarios)
    .slice(count)
    .map((step) => ({ step }));

/** Throws PLAN_INVALID for a problem that leaving out steps does not solve. */
function stepsWithProblems(
  problems: readonly { readonly field: string; readonly message: string }[],
  written: WrittenPlan,
): readonly Refusal[] {
  const refusals = new Map<DraftStep, Refusal>();
  for (const { field, message } of problems) {
    if (/^(?:config|variables)/.test(field)) throw refuse(`the plan would not be valid: ${field} ${message}`);
    const [, step] = [...written.steps].find(([place]) => `${field}.`.startsWith(`${place}.`)) ?? [];
    if (step !== undefined)
      refusals.set(step, { step, problem: `${field.replace(/^.*steps\[\d+\]\.?/, '')} ${message}` });
  }
  return [...refusals.values()];
}

function hintsOf(needs: readonly string[], steps: readonly DraftStep[]): ReadonlyMap<string, string> {
  const uses = new Map<string, string>();
  for (const { name, request, auth } of steps)
    for (const [need] of JSON.stringify([request, auth]).matchAll(/\bsecret\.\w+/g))
      if (needs.includes(need) && !uses.has(need))
        uses.set(need, `the ${need.slice('secret.'.length).replaceAll('_', ' ')} for ${name}`);
  return uses;
}
