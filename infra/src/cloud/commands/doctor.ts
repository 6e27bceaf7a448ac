import { exitCodes } from '../../../../node/src/lib/exit-codes.ts';
import { StackConfigError } from '../../config/parse.ts';
import type { StackConfig } from '../../config/schema.ts';
import type { CloudCommand, CloudContext, CommandOptions } from '../command.ts';
import { examineProject, findingLines, localFindings } from '../doctor/examine.ts';
import { type Diagnosis, missing, ok } from '../doctor/diagnosis.ts';
import { CloudFailure } from '../../failure.ts';
import { checkPlanFlags, definesStack, definitionOf, planFlags, stackFlags } from '../stacks/flags.ts';

/** Checks everything that `up` depends on, and shows for each problem the command that fixes it. Changes nothing. */
export const doctor: CloudCommand = {
  usage: 'doctor',
  description:
    'Check what a stack needs: configuration, plan, login, project, billing, APIs, roles, network, quotas, organization policies.',
  options: [...stackFlags, ...planFlags],
  examples: ['tutti cloud doctor --project my-project --regions europe-west1', 'tutti cloud doctor --stack dev --json'],
  notes: 'The exit code is 1 if something is missing, or if a Compute Engine quota could not be checked.',
  async run(context, _args, options) {
    checkPlanFlags(options);
    const { printer } = context;
    const { findings, areQuotasChecked } = await examine(context, options);
    printer.result({ findings }, () => findings.flatMap((finding) => findingLines(finding, printer.paint)));
    return areQuotasChecked && findings.every(({ state }) => state !== 'missing') ? exitCodes.ok : exitCodes.unexpected;
  },
};

async function examine(context: CloudContext, options: CommandOptions): ReturnType<typeof examineProject> {
  const { engine, own } = context;
  const { gcloud, login } = await localFindings(context);
  let config: StackConfig;
  try {
    config = own !== null && definesStack(options) ? definitionOf(options, own.name).config : await engine.config();
  } catch (thrown) {
    if (!(thrown instanceof CloudFailure)) throw thrown;
    const section =
      thrown.exitCode === exitCodes.invalidInput ? 'google-cloud.md, "Configuration"' : 'pulumi.md, "Installation"';
    const findings = [gcloud, missing('stack', thrown.message, `docs/reference/${section}`), login];
    return { findings, areQuotasChecked: false };
  }
  const stack = ok('stack', `${config.stack} in ${config.project}, ${config.regions.join(', ')}`);
  const local = [gcloud, stack, await planFinding(context, config), login];
  if (login.state !== 'ok') return { findings: local, areQuotasChecked: false };
  const { findings, areQuotasChecked } = await examineProject(context, config);
  return { findings: [...local, ...findings], areQuotasChecked };
}

async function planFinding({ engine, own }: CloudContext, config: StackConfig): Promise<Diagnosis> {
  try {
    await engine.checkPlan(config);
    return ok('plan', typeof config.plan === 'string' ? `${config.plan} is valid` : 'none; the cluster waits for one');
  } catch (thrown) {
    if (!(thrown instanceof CloudFailure)) throw thrown;
    if (thrown.cause instanceof StackConfigError)
      return missing('settings', thrown.message, 'docs/reference/google-cloud.md, "Configuration"');
    const other = own === null ? 'pulumi config set tutti:plan PLAN (relative to the folder infra)' : '--plan PLAN';
    return missing('plan', thrown.message, `correct the file, or choose another: ${other}`);
  }
}
