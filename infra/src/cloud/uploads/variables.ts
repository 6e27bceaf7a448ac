import { stackSettings, stackSettingsOf, variablesProblem } from '../../../../node/src/for-infra/nodes.ts';
import { parseJson } from '../../../../node/src/lib/text/parse-json.ts';
import { type PlanOverrides, withStackVariables } from '../../../../node/src/load/editing.ts';
import { objectOf, type StackOutputs } from '../../outputs.ts';
import type { CloudContext } from '../command.ts';
import { CloudFailure } from '../../failure.ts';
import { unlessRefused } from '../../google/requests.ts';

/** Returns the names of the variables that `--var` sets. */
export const explicitVariables = (options: PlanOverrides): readonly string[] =>
  (options.var ?? []).map(([name]) => name);

/**
 * Adds the stack's variables to the options with tutti:uploadVariables, so that the plan is checked as the nodes will run
 * it. Loading the plan throws CloudFailure if a value does not fit, or if that key is unset and a value differs.
 */
export async function withUploadVariables(
  { printer, storage }: CloudContext,
  options: PlanOverrides,
  outputs: StackOutputs,
): Promise<PlanOverrides> {
  const { bucket, object } = objectOf(stackSettingsOf(outputs.plan));
  // A user may only have the right to upload. The nodes set the variables in any case.
  const stored = await unlessRefused(storage.read(bucket, object));
  const { variables = {}, uploadVariables } = parseJson(stackSettings, stored ?? '') ?? {};
  const entries = Object.entries(variables).filter(([name]) => !explicitVariables(options).includes(name));
  if (entries.length === 0) return options;
  const moreVariables: PlanOverrides['moreVariables'] = (text, files) => {
    const { differing, declared, problems } = withStackVariables(text, Object.fromEntries(entries), files);
    if (uploadVariables === undefined && declared.length > 0) throw CloudFailure.input(variablesProblem(declared));
    if (!uploadVariables || differing.length === 0) return [];
    if (problems.length > 0) throw CloudFailure.input(problems.join('\n'));
    printer.progress(`the stack sets ${differing.join(', ')} (tutti:uploadVariables)`);
    return entries.filter(([name]) => differing.includes(name));
  };
  return { ...options, moreVariables };
}
