import { type Output, output, runtime, unknown } from '@pulumi/pulumi';
import { exitCodes } from '../../../node/src/lib/exit-codes.ts';
import type { Outputs } from '../describe-stack.ts';
import { holdBack } from './hold-back.ts';
import { resolveInputs } from '../inputs.ts';

export const needsWait = 'passed: needs the result of the test; set wait to true';

/**
 * Returns an output that resolves only if the test has passed (ADR 161). It depends on no resource, because Pulumi may
 * delete the dependents of a request that it replaces.
 */
export function onlyIfPassed(
  { exitCode, verdictSummary }: Pick<Outputs, 'exitCode' | 'verdictSummary'>,
  reword: (message: string) => string,
): Output<true> {
  // `apply` would skip an unknown outcome, which --target and --continue-on-error cause even in an update.
  const decided = resolveInputs({ exitCode, verdictSummary }).then(({ values, unknowns }) => {
    if (values.exitCode === exitCodes.ok) return true;
    if (values.exitCode === null) return holdBack(reword(needsWait));
    if (runtime.isDryRun()) return unknown;
    const outcome =
      unknowns.length === 0 && typeof values.verdictSummary === 'string'
        ? values.verdictSummary
        : 'The test has not run';
    return holdBack(reword(`the resources that need a pass stay as they are. ${outcome}`));
  });
  return output(decided) as unknown as Output<true>;
}
