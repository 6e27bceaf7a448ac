import { randomInt } from 'node:crypto';
import type { Plan, Step } from '../../load/plan/plan.ts';
import { type SecretValues, withBaseUrl } from '../../load/plan/secrets.ts';
import { NodeTokens } from '../../load/running.ts';
import type { TrafficMask } from '../../load/secrets/traffic-mask.ts';
import { iapHeader, type TriedStep, tryScenario, withShortPauses } from '../../load/trial.ts';
import type { Settings } from '../../settings/schema.ts';
import { headerOf } from '../http/request.ts';
import type { Response } from '../http/response.ts';
import type { Imported } from '../import-plan.ts';
import { type DraftStep, stepsOf } from '../plan/draft-plan.ts';
import { refuse } from '../reader.ts';
import { withoutMarks } from '../values/marks.ts';
import type { PlayedStep } from './difference.ts';
import type { Play } from './attempt.ts';

/** The longest pause in a fast replay. It is long enough for most work that a site does in the background. */
const shortThinkMs = 500;

/** Returns the plan with its base URL filled in. Throws PLAN_INVALID if the result is not a valid URL. */
export function locatedPlan({ parsed }: Imported, secrets: SecretValues): Plan {
  const located = withBaseUrl(parsed, secrets);
  if (!located.ok) throw refuse(located.message);
  return located.value;
}

/**
 * Returns a function that runs a plan once with the generators' code. It sends requests only to `origins` and their
 * https versions. `secretsOf` returns the values that a plan reads. `mask` learns the secrets of each attempt.
 */
export function createPlay(
  origins: readonly string[],
  secretsOf: (imported: Imported) => SecretValues,
  settings: Settings & { readonly mask?: TrafficMask },
): Play {
  const allowed = new Set(origins.flatMap((origin) => [origin, origin.replace(/^http:(?=[^:]*$)/, 'https:')]));
  return async (imported, keepsPace, { skips, onStep }) => {
    const secrets = secretsOf(imported);
    const located = locatedPlan(imported, secrets);
    const plan = keepsPace ? located : withShortPauses(located, shortThinkMs);
    const tokens = new NodeTokens(plan, settings);
    const end = new AbortController();
    try {
      for (const [at, scenario] of plan.scenarios.entries()) {
        const steps = stepsOf(imported.scenarios[at]!.steps);
        const [values, marks] = [new Map<string, string>(), new Map<string, string>()];
        const report = (row: number, played: Omit<PlayedStep, 'values'>): void => {
          if (!end.signal.aborted && !onStep(steps[row] ?? steps.at(-1)!, { ...played, values })) end.abort();
        };
        const listener: Parameters<typeof tryScenario>[2] = {
          skips(row) {
            const step = steps[row];
            if (step === undefined || step.inner !== undefined) return false;
            // After the end, `refusalOf` stops requests, but not messages.
            return end.signal.aborted ? step.message !== undefined : skips?.(step, values) === true;
          },
          onStep(tried) {
            for (const { name, value } of tried.extracted) if (value !== null) values.set(name, value);
            report(tried.row, playedOf(tried, scenario.steps[tried.row]!, steps[tried.row]!, marks));
          },
          onDecision(decision, variables) {
            for (const name of decision.type === 'set' ? decision.names : []) {
              values.set(name, variables.get(name) ?? '');
              const mark = imported.marks.all.find(({ variable }) => variable === name);
              if (mark !== undefined) marks.set(mark.text, values.get(name)!);
            }
            if (decision.type !== 'failed') return;
            const { row, category, reason } = decision.failure;
            report(row, { responses: [], failure: { kind: kindOf(category), reason } });
          },
          refusalOf({ url }) {
            const { origin } = new URL(url);
            if (end.signal.aborted) return 'the attempt has ended';
            return allowed.has(origin) ? null : `it leads to ${origin}, which is not one of the plan's hosts`;
          },
        };
        const inputs = { ...settings, secrets, tokens: tokens.get, seed: randomInt(2 ** 32) };
        await tryScenario(plan, scenario, listener, inputs);
        if (end.signal.aborted) return;
      }
    } finally {
      tokens.close();
    }
  };
}

function kindOf(category: string): NonNullable<PlayedStep['failure']>['kind'] {
  if (category === 'template_error') return 'unbuilt';
  if (['dns_error', 'connect_error'].includes(category)) return 'unreachable';
  if (category === 'auth_error') return 'token';
  return ['client_error', 'server_error', 'assertion_failed'].includes(category) ? 'judged' : 'unanswered';
}

function playedOf(
  { exchanges, transcript, failure, failedAssertions }: TriedStep,
  { assertions }: Step,
  step: DraftStep,
  marks: ReadonlyMap<string, string>,
): Omit<PlayedStep, 'values'> {
  const received = transcript.filter(({ direction, body }) => direction === 'received' && body !== undefined);
  if (step.isListening === true) {
    const events = received.map(({ body, eventType }) => ({ data: withoutMarks(body!, marks), type: eventType }));
    return { responses: [], failure: null, heard: { events, hasEnded: failure?.category === 'reset_error' } };
  }
  // The transcript has the events of a stream, and ends with the message that a step has waited for.
  const content = received.at(-1)?.body;
  const responses: Response[] = [];
  for (const { request, response } of exchanges) {
    if (response === null) continue;
    const headers = response.headers.map((line) => {
      const colon = line.indexOf(':', 1);
      return { name: line.slice(0, colon), value: line.slice(colon + 1).trim() };
    });
    const mimeType = headerOf(headers, 'content-type') ?? '';
    const [url, { status, body }] = [new URL(request.url), response];
    responses.push({ url, status, headers, mimeType, text: () => content ?? body, redirects: [...responses], marks });
  }
  if (step.message !== undefined && content !== undefined && failure === null)
    responses.push({ ...step.recorded!.responses[0]!, text: () => content, marks });
  if (failure === null) return { responses, failure };
  // No correction of the plan's steps gets past Identity-Aware Proxy.
  const isTurnedAway = failure.category === 'client_error' && headerOf(responses.at(-1)?.headers ?? [], iapHeader);
  const kind = isTurnedAway ? 'token' : kindOf(failure.category);
  const [assertion] = failedAssertions;
  const judged =
    assertion === undefined
      ? `the status is ${responses.at(-1)?.status}`
      : `expected that ${assertion.expected}, but found ${assertion.found}`;
  const reason = failure.reason || (kind === 'judged' ? judged : failure.category.replace('_', ' '));
  // The assertions of marks come last, and the replay judges them separately.
  const failsOnContent = failedAssertions
    .filter(({ number }) => number <= assertions.length - (step.recorded?.asserts.length ?? 0))
    .map(({ number }) => assertions[number - 1]!)
    .some(
      (each) => each.type !== 'statusCode' && !(each.type === 'expression' && each.expect.startsWith('response.path')),
    );
  return { responses, failure: { kind, reason }, failsOnContent };
}
