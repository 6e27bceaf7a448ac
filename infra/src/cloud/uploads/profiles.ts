import type { Plan } from '../../../../node/src/load/plan/plan.ts';
import type { StackOutputs } from '../../outputs.ts';
import { type CloudContext, type CommandOptions, textOf } from '../command.ts';
import { CloudFailure } from '../../failure.ts';

/**
 * Adds the stack's tutti:uploadProfile to the options, so that the plan is checked as the nodes will run it. Throws
 * CloudFailure if `--profile` names another profile, which the nodes would override.
 */
export function withUploadProfile(
  { printer }: CloudContext,
  options: CommandOptions,
  profile: string | null,
): CommandOptions {
  if (profile === null) return options;
  const rule = `the stack runs every plan with --profile ${profile} (tutti:uploadProfile)`;
  const given = textOf(options, 'profile') ?? profile;
  if (given !== profile)
    throw CloudFailure.input(`--profile ${given}: ${rule}; remove the option, or change the stack`);
  printer.progress(rule);
  return { ...options, profile };
}

/** Warns if a plan runs without the profile of the stack's own plan, since a profile may choose the target. */
export function profileWarnings({ profile }: StackOutputs, plan: Plan): readonly string[] {
  if (profile === null || profile === plan.profile) return [];
  const used = plan.profile === undefined ? 'without a profile' : `with the profile "${plan.profile}"`;
  return [
    `warning: the stack's profile "${profile}" does not apply to uploads, so this plan runs ${used}, ` +
      `against ${plan.baseUrl.replace(/\/\/[^/]*@/, '//')}; to apply it, add --profile ${profile} or set tutti:uploadProfile`,
  ];
}
