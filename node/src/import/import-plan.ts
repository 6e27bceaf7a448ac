import { TuttiError } from '../lib/errors.ts';
import { sumBy } from '../lib/sum.ts';
import { isStackOverflow, LimitExceeded } from '../lib/work-limit.ts';
import { parsePlan } from '../load/parsing.ts';
import { longerTimesFor } from '../load/plan/estimates.ts';
import type { Plan } from '../load/plan/plan.ts';
import { secretsIn, type SecretValues } from '../load/plan/secrets.ts';
import { withOrigin, withPlanHeaders } from './http/headers.ts';
import { changesSomething, hasStandIn } from './http/request.ts';
import { Omissions, tooLarge } from './omissions.ts';
import { nestedTooDeeply } from './pasted/documents.ts';
import { type Draft, type DraftScenario, type DraftStep, stepsOf, withoutSteps } from './plan/draft-plan.ts';
import { baseOf, writePlan, type WrittenPlan } from './plan/write-plan.ts';
import { type ImportOptions, type Lessons, noLessons, type Reader, type ReaderParts, refuse } from './reader.ts';
import { type Format, recognize } from './recognize.ts';
import { fixedIdsIn } from './values/id-names.ts';
import { Marks } from './values/marks.ts';
import { Secrets } from './values/secrets.ts';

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
  /** The parsed plan, and the draft scenarios that it was written from. */
  readonly parsed: Plan;
  readonly scenarios: readonly DraftScenario[];
  /** How many requests or operations of the file the plan sends. */
  readonly taken: number;
  readonly extractions: number;
  /** What the plan reads from the machine, such as `secret.password`. */
  readonly needs: readonly string[];
  /** For each name in `needs`, what the user has to supply. */
  readonly hints: ReadonlyMap<string, string>;
  /** The values of the secrets, as found in the file. They must not be shown or stored. */
  readonly secrets: SecretValues;
  /** The addresses that get requests besides the base URL. */
  readonly otherBases: readonly string[];
  readonly omissions: Omissions;
  readonly marks: Marks;
}

/** The options that apply to only one file format. */
const formatOfOption = {
  host: 'HAR',
  static: 'HAR',
  tag: 'OpenAPI',
  path: 'OpenAPI',
  deletes: 'OpenAPI',
  environment: 'Postman',
  from: 'an access log',
  to: 'an access log',
  source: 'an access log',
} as const;

/** Writes the plan of a file with what a replay has learned. Throws PLAN_INVALID if the file yields no step. */
export type Importer = (lessons?: Lessons) => Imported;

/**
 * Reads a HAR file, curl commands, an OpenAPI document or a Postman collection. Sends and writes nothing. Rejects with
 * PLAN_INVALID for any other text, and with SETTINGS_INVALID for an option of another file format.
 */
export async function openImport(text: string, options: ImportOptions = {}): Promise<Importer> {
  const { format, content } = withinLimits(() => recognize(text));
  for (const [option, owner] of Object.entries(formatOfOption))
    if (option in options && owner !== format)
      throw new TuttiError(
        'SETTINGS_INVALID',
        `--${option} is for ${owner}, but this file is ${format}; remove the option`,
      );
  const read = await readers[format]();
  const write = (lessons: Lessons): Imported => {
    const [omissions, secrets] = [new Omissions(), new Secrets()];
    const parts = { options, lessons, omissions, secrets, marks: new Marks() };
    const draft = finished(read(content, parts), parts);
    const valid = validPlan(draft, options, omissions);
    // The OpenAPI reader knows which of its values are guesses, and has already listed them.
    if (format !== 'OpenAPI') noteFixedIds(stepsOf(valid.scenarios), omissions);
    return { format, omissions, marks: parts.marks, secrets: secrets.values, ...valid };
  };
  return (lessons = noLessons) => withinLimits(() => write(lessons));
}

/** Turns stack overflows and exceeded limits into PLAN_INVALID. A recorded body can be nested deeper than its file. */
function withinLimits<Result>(read: () => Result): Result {
  try {
    return read();
  } catch (error) {
    if (isStackOverflow(error)) throw nestedTooDeeply();
    throw error instanceof LimitExceeded ? refuse(error.message) : error;
  }
}

/** Hides secrets, marks typed texts, and points addresses to `--base-url`. All file formats need this. */
function finished(draft: Draft, { options, lessons, omissions, secrets, marks }: ReaderParts): Draft {
  const steps = stepsOf(draft.scenarios);
  for (const step of steps) step.request = secrets.hideNamed(withPlanHeaders(step.request, omissions));
  secrets.hideKnown(steps.map(({ request }) => request)).forEach((request, at) => (steps[at]!.request = request));
  for (const typed of lessons.marks.values()) marks.add(typed);
  const base = baseOf(draft);
  for (const step of steps) {
    step.request = marks.applyTo(step.request);
    if (options.baseUrl !== undefined) step.request = withOrigin(step.request, base, options.baseUrl);
    if (hasStandIn(step.request) && step.source !== '')
      omissions.note('uploads whose content is a placeholder', step.source);
  }
  const scenarios = draft.scenarios.map((scenario) => {
    const templates = JSON.stringify(
      stepsOf(scenario.steps).map(({ request, extract, assertions }) => [request, extract, assertions]),
    );
    const isUsed = ([name]: readonly [string, unknown]): boolean => new RegExp(`[{(]${name}[)}]`).test(templates);
    return { ...scenario, set: new Map([...(scenario.set ?? []), ...marks.variables.filter(isUsed)]) };
  });
  return { ...draft, scenarios };
}

/** Lists the hard-coded ids. With such an id, all users work on the same recorded item, and the run still passes. */
function noteFixedIds(steps: readonly DraftStep[], omissions: Omissions): void {
  const seen = new Set<string>();
  for (const step of steps)
    for (const id of fixedIdsIn(step.request)) {
      if (!seen.has(id)) omissions.fixed.add(`${id} in ${step.name}`);
      seen.add(id);
    }
}

const readers: Readonly<Record<Format, () => Promise<Reader>>> = {
  HAR: async () => (await import('./har/read-har.ts')).readHar,
  curl: async () => (await import('./curl/read-curl.ts')).readCurl,
  OpenAPI: async () => (await import('./openapi/read-openapi.ts')).readOpenApi,
  Postman: async () => (await import('./postman/read-postman.ts')).readPostman,
};

/** Writes the plan, and leaves out steps until it is valid. */
function validPlan(
  whole: Draft,
  { baseUrl }: ImportOptions,
  omissions: Omissions,
): Omit<Imported, 'format' | 'omissions' | 'marks' | 'secrets'> {
  const without = (draft: Draft, refusals: readonly Refusal[]): Draft => {
    for (const { step, problem } of refusals) {
      if (changesSomething(step.request) || step.inner !== undefined || 'stream' in step.keys)
        omissions.missingWork.add(step.source || step.name);
      if (step.source === '') continue;
      if (problem === undefined) omissions.leaveOut(tooLarge, step.source);
      else omissions.leaveOut('not possible in a plan', `${step.source}: ${problem}`);
    }
    const removed = new Set(refusals.map(({ step }) => step));
    const scenarios = draft.scenarios.map((each) => ({ ...each, steps: withoutSteps(each.steps, removed) }));
    return { ...draft, scenarios: scenarios.filter(({ steps }) => stepsOf(steps).length > 0) };
  };
  let draft = without(whole, stepsAfter(whole, importLimits.steps));
  for (;;) {
    const steps = stepsOf(draft.scenarios);
    if (steps.length === 0) throw refuse(['it has no request to import', ...omissions.describeLeftOut()].join('\n  '));
    const written = writePlan(draft, baseUrl);
    const parsed = parsePlan(written.text);
    const longer = parsed.ok ? longerTimesFor(parsed.plan) : null;
    if (longer !== null) {
      draft = { ...draft, config: { ...draft.config, ...longer } };
      continue;
    }
    if (parsed.ok) {
      const needs = secretsIn(parsed.plan);
      return {
        plan: written.text,
        parsed: parsed.plan,
        scenarios: draft.scenarios,
        taken: steps.filter(({ source }) => source !== '').length,
        extractions: sumBy(steps, ({ extract }) => extract.length),
        needs,
        hints: new Map([...hintsOf(needs, steps), ...(draft.hints ?? [])]),
        otherBases: written.otherBases,
      };
    }
    const refusals = stepsWithProblems(parsed.problems, written);
    // If no problem belongs to a step, the whole plan is too large, so drop its last tenth.
    draft = without(draft, refusals.length > 0 ? refusals : stepsAfter(draft, Math.floor(steps.length * 0.9)));
  }
}

/** A step that must be removed. If `problem` is absent, the reason is that the plan is too large. */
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
  for (const { name, request, auth, isLogin } of steps)
    for (const [need] of JSON.stringify([request, auth]).matchAll(/\bsecret\.\w+/g))
      if (needs.includes(need) && !uses.has(need))
        uses.set(
          need,
          `the ${need.slice('secret.'.length).replaceAll('_', ' ')} ${isLogin ? 'to log in' : `for ${name}`}`,
        );
  return uses;
}
