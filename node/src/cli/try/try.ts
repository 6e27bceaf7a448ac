import { randomInt } from 'node:crypto';
import type { Command } from 'commander';
import { TuttiError } from '../../lib/errors.ts';
import { visibleText } from '../../lib/escape/terminal.ts';
import { exitCodes } from '../../lib/exit-codes.ts';
import type { PlanOverrides } from '../../load/editing.ts';
import type { Plan, Scenario } from '../../load/plan/plan.ts';
import { withBaseUrl } from '../../load/plan/secrets.ts';
import { requestOf } from '../../load/plan/steps.ts';
import type { RunInputs, SharedValues } from '../../load/running.ts';
import { RunSecrets } from '../../load/secrets/run-secrets.ts';
import { noMask, TrafficMask } from '../../load/secrets/traffic-mask.ts';
import type { EndedIteration } from '../../load/trial.ts';
import { colorsFor } from '../../report/text/layout.ts';
import { readSettings } from '../../settings/read.ts';
import { printLine, printNote, wantsColor } from '../output.ts';
import { addPassEnvOption, localSecretReader, type PassEnvOptions, readPassedEnv } from '../plan/pass-env.ts';
import { loadPlanOrUrl } from '../plan/plan-file.ts';
import { addPlanOptions } from '../plan/plan-overrides.ts';
import { addRequestOptions } from '../url/request-options.ts';
import { addFlags } from '../node/setting-flags.ts';

interface TryOptions extends PlanOverrides, PassEnvOptions {
  readonly showSecrets?: true;
  readonly allowCode?: true;
  readonly verbose?: true;
  readonly thinkTime: boolean;
  readonly allowMetadataAddresses?: string;
}

/** Adds `try`, which sends the requests of a plan once and shows them. */
export function addTryCommand(program: Command): void {
  const command = program
    .command('try <plan>')
    .description(
      'Run one iteration of each scenario, and show a line for each step, and the request and response of a step that failed.',
    )
    .option('--verbose', 'show every request, response and decision')
    .option('--no-think-time', 'skip the pauses between the steps')
    .option('--show-secrets', 'also show passwords, tokens and cookies')
    .option('--allow-code', 'let the plan run its own code, with your permissions and no sandbox [PLAN_ALLOW_CODE]')
    .addHelpText(
      'after',
      '\nExamples:\n  tutti try plan.yaml --pass-env TOKEN\n  tutti try http://localhost:3000/orders -d item=7 --verbose\n',
    )
    .action(tryPlan);
  addRequestOptions(addPassEnvOption(addPlanOptions(command)));
  addFlags(command, ['allowMetadataAddresses']);
}

/** Gives the code the same environment as in a run. */
async function loadCode(
  plan: Plan,
  isAllowed: boolean,
  { secrets, mask }: Partial<RunInputs>,
): Promise<RunInputs['code']> {
  const { CodeThread, generatorEnvironment } = await import('../../load/trial.ts');
  const environment = generatorEnvironment(process.env);
  return CodeThread.load(plan, {
    isAllowed,
    secrets: new RunSecrets(plan, secrets, mask),
    environment,
    print: printLine,
  });
}

async function tryPlan(file: string, options: TryOptions): Promise<void> {
  const loaded = await loadPlanOrUrl(file, options);
  const { Monitor, NodeTokens } = await import('../../load/running.ts');
  const { allowMetadataAddresses } = options;
  const settings = readSettings(process.env, {
    ...(allowMetadataAddresses !== undefined && { allowMetadataAddresses }),
    ...(options.allowCode && { allowCode: 'true' }),
  });
  const passedEnv = readPassedEnv(options, loaded.plan, loaded.credentials);
  const secrets = await localSecretReader(settings, passedEnv)(loaded.plan);
  const located = withBaseUrl(loaded.plan, secrets);
  if (!located.ok) throw new TuttiError('PLAN_INVALID', located.message);
  const { foundRowsProblem, partialTeardown, withDefinitions, withShortPauses, tryScenario } =
    await import('../../load/trial.ts');
  let plan = options.thinkTime ? located.value : withShortPauses(located.value, 0);
  const { TryPrinter } = await import('./try-printer.ts');
  const mask = options.showSecrets === true ? noMask : new TrafficMask();
  mask.learnPath(plan.baseUrl);
  const colors = colorsFor(wantsColor(process.stdout));
  const code = plan.code && (await loadCode(plan, settings.allowCode, { secrets, mask }));
  const tokens = new NodeTokens(plan, settings);
  const inputs = { ...settings, secrets, mask, code, tokens: tokens.get };
  const hasHeadings =
    'scenario' in options || plan.scenarios.length > 1 || plan.setup !== undefined || plan.teardown !== undefined;
  const printers: InstanceType<typeof TryPrinter>[] = [];
  const tryOne = async (heading: string, scenario: Scenario, values: SharedValues): Promise<EndedIteration> => {
    if (printers.length > 0) console.log();
    if (hasHeadings) console.log(colors.bold(visibleText(heading)));
    // Only the written paths, because a variable's name tells better whether it holds a token or an id.
    for (const step of scenario.steps) mask.learnPath(requestOf(step)?.path ?? '');
    const printer = new TryPrinter(scenario, mask, colors, options.verbose === true);
    printers.push(printer);
    const ended = await tryScenario(plan, scenario, printer, { ...inputs, values, seed: randomInt(2 ** 32) });
    printLine(printer.summary(ended));
    for (const doubt of printer.doubts()) printNote(`warning: ${doubt}`);
    if (ended.failure !== null) process.exitCode = exitCodes.unexpected;
    return ended;
  };
  try {
    plan = await withDefinitions(plan, { ...inputs, seed: randomInt(2 ** 32) });
    const { failure = null, values = [] } = plan.setup === undefined ? {} : await tryOne('setup', plan.setup, []);
    const noRows = failure === null ? foundRowsProblem(plan, values) : null;
    if (noRows !== null) {
      printLine(colors.red(`setup: FAILED, because ${visibleText(noRows)}`));
      process.exitCode = exitCodes.unexpected;
    } else if (failure === null) {
      for (const scenario of plan.scenarios) await tryOne(`scenario ${scenario.name}`, scenario, values);
    }
    const teardown = (failure ?? noRows) === null ? (plan.teardown ?? null) : partialTeardown(plan, values);
    if (teardown !== null) {
      plan = { ...plan, teardown };
      await tryOne('teardown', teardown, values);
    }
    if (plan.monitoring !== undefined) {
      const monitored = { plan, secrets: () => Promise.resolve(secrets) };
      const warn = (text: string): void => printNote(`warning: ${visibleText(text)}`);
      const refusal = await new Monitor(settings).check(monitored, warn, new AbortController().signal);
      const names = plan.monitoring.queries.map(({ name }) => name).join(', ');
      printLine(
        refusal === null
          ? `monitoring: no query was refused (${names})`
          : colors.red(`monitoring: FAILED, because ${visibleText(refusal)}`),
      );
      if (refusal !== null) process.exitCode = exitCodes.unexpected;
    }
  } finally {
    tokens.close();
    code?.close();
  }
  if (mask !== noMask && printers.some(({ hasHidden }) => hasHidden))
    printNote('*** hides values that look like secrets; add --show-secrets to see them');
}
