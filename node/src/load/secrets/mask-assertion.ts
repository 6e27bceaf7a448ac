import { getOrAdd } from '../../lib/collections.ts';
import { hidden } from './known-values.ts';
import { maskExpression, maskExpressionsIn } from './mask-expression.ts';
import { withoutTokens } from './mask-path.ts';
import type { Assertion, Plan } from '../plan/plan.ts';
import { describeAssertion, wantedSeparator } from '../plan/steps.ts';
import type { AssertionFailure } from '../result/schema/report.ts';
import { authScheme, namesCredential, outsideVariables, PlanValueMask } from './plan-value-mask.ts';
import { RunSecrets } from './run-secrets.ts';

/** A cache, because a run builds its report again and again. */
const secretsOfPlans = new WeakMap<Plan, RunSecrets>();

const withoutCredentialsOf = (plan: Plan, text: string): string =>
  outsideVariables(text, getOrAdd(secretsOfPlans, plan, () => new RunSecrets(plan)).mask);

/**
 * Says what a failed assertion expected and what it found, without credentials. `found` is the generator's example,
 * such as `"a"`, `"a" instead of "b"` or `no such value`. With the `plan`, it also hides the credentials that stand
 * in its other places.
 */
export function maskFailure(
  assertion: Assertion,
  found: string,
  plan?: Plan,
): Pick<AssertionFailure, 'expected' | 'example'> {
  const mask = new PlanValueMask();
  const prose = (text: string): string => mask.prose(maskExpressionsIn(text), 'text');
  const written = (text: string): string => {
    const masked = mask.expected(maskExpressionsIn(text), 'text');
    return plan === undefined ? masked : withoutCredentialsOf(plan, masked);
  };
  // `prose` recognizes only complete URLs, but a Location header or an expression may yield a bare path.
  const withPaths = (text: string): string =>
    prose(text.replace(/(?<=^"?|"|the path )\/[^\s"]*/g, (path) => mask.url(path)));
  switch (assertion.type) {
    case 'statusCode':
    case 'responseTime':
      return { expected: describeAssertion(assertion), example: found };
    case 'bodyContains':
      return { expected: describeAssertion({ ...assertion, text: written(assertion.text) }), example: prose(found) };
    case 'bodyMatches':
      return { expected: describeAssertion({ ...assertion, regex: written(assertion.regex) }), example: prose(found) };
    case 'expression':
      return {
        expected: describeAssertion({ ...assertion, expect: written(maskExpression(assertion.expect)) }),
        example: withPaths(withoutPathTokens(found)),
      };
    case 'jsonPath':
    case 'xpath':
    case 'headerExists': {
      const wanted = assertion.expected ?? null;
      const subject = 'path' in assertion ? assertion.path : assertion.header;
      const isCredential = [subject, ...(wanted?.match(/\$\{[\w.-]+\}/g) ?? [])].some(namesCredential);
      const shown = (text: string): string => (isCredential ? mask.value('', text) : written(withPaths(text)));
      const masked = 'path' in assertion ? { ...assertion, path: maskExpressionsIn(assertion.path) } : assertion;
      return {
        expected: describeAssertion(wanted === null ? masked : { ...masked, expected: shown(wanted) }),
        example: isCredential
          ? withoutValues(found)
          : withPaths('path' in assertion ? found : withoutPathTokens(found)),
      };
    }
  }
}

/** Hides the tokens in the path that a response has ended at, or that a header such as Location names. */
const withoutPathTokens = (found: string): string =>
  found.replace(/(?<=the path |^"(?:https?:\/\/[^/"]+)?)\/[^\s"?]*/, withoutTokens);

/** Hides the values in `found`, except a scheme such as Bearer, "", null, true, false and tutti's own phrases. */
function withoutValues(found: string): string {
  const [value = '', ...wanted] = found.split(wantedSeparator);
  const [scheme = ''] = authScheme.exec(value.slice(1)) ?? [];
  const shown = value.replace(/^"(?!"$).*/s, `"${scheme}${hidden}"`).replace(/^[[{\d*-].*/s, hidden);
  return wanted.length === 0 ? shown : `${shown}${wantedSeparator}${hidden}"`;
}
