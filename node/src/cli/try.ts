import type { Command } from 'commander';
import { TuttiError } from '../lib/errors.ts';
import { visibleText } from '../lib/escape/terminal.ts';
import { exitCodes } from '../lib/exit-codes.ts';
import type { Plan } from '../load/plan/plan.ts';
import { formatCounted } from '../load/results/text/format.ts';
import { colorsFor } from '../load/results/text/layout.ts';
import { readSettings } from '../settings/read.ts';
import { printLine, printNote, wantsColor } from './output.ts';
import { loadPlanOrUrl } from './plan-file.ts';
import { addFlags } from './setting-flags.ts';

interface TryOptions {
  readonly scenario?: string;
  readonly showSecrets?: true;
  readonly allowMetadataAddresses?: string;
}

/** Adds `try`, which sends the requests of a plan once and shows them. */
export function addTryCommand(program: Command): void {
  const command = program
    .command('try <plan>')
    .description('Run one iteration of each scenario, and show every request, its response and what failed.')
    .option('--scenario <name>', 'try only this scenario')
    .option('--show-secrets', 'also show passwords, tokens and cookies')
    .addHelpText('after', '\nExample:\n  tutti try examples/checkout.yaml --scenario browse\n')
    .action(tryPlan);
  addFlags(command, ['allowMetadataAddresses']);
}

async function tryPlan(file: string, options: TryOptions): Promise<void> {
  const loaded = await loadPlanOrUrl(file, {});
  const { secretReader } = await import('../load/run/read-secrets.ts');
  const { withBaseUrl } = await import('../load/plan/secrets.ts');
  const { allowMetadataAddresses } = options;
  const settings = readSettings(process.env, allowMetadataAddresses === undefined ? {} : { allowMetadataAddresses });
  const sources = { settings, environment: process.env, machine: () => 'this machine' };
  const secrets = await secretReader(sources)(loaded.plan);
  const located = withBaseUrl(loaded.plan, secrets);
  if (!located.ok) throw new TuttiError('PLAN_INVALID', located.message);
  const plan = located.value;
  const chosen = scenariosOf(plan, options.scenario);
  const { tryScenario } = await import('../load/trial/try-scenario.ts');
  const { describeStep } = await import('./try-text.ts');
  const { noMask } = await import('../load/results/secrets/secret-mask.ts');
  const { TryMask } = await import('./try-mask.ts');
  const hiding = options.showSecrets === true ? null : new TryMask(secrets);
  const mask = hiding ?? noMask;
  const colors = colorsFor(wantsColor(process.stdout));
  for (const index of chosen) {
    const { name, steps } = plan.scenarios[index]!;
    if (plan.scenarios.length > 1) console.log(colors.bold(visibleText(`scenario ${name}`)));
    let ended = 0;
    const succeeded = await tryScenario(
      plan,
      index,
      (step) => {
        const shown = hiding?.assertionsOf(step, steps[ended]!.assertions) ?? step;
        ended++;
        for (const line of describeStep(shown, ended, mask, colors)) console.log(line);
      },
      secrets,
      settings.allowMetadataAddresses,
    );
    const rest = steps.length - ended;
    const unsent = rest === 0 ? '' : `, so ${formatCounted(rest, 'later step')} did not run`;
    printLine(succeeded ? `${name}: succeeded` : `${name}: FAILED in step ${ended}${unsent}`);
    if (index !== chosen.at(-1)) console.log();
    if (!succeeded) process.exitCode = exitCodes.unexpected;
  }
  if (mask.hasHidden) printNote('*** stands for what looks like a secret; --show-secrets shows it');
}

function scenariosOf({ scenarios }: Plan, name: string | undefined): readonly number[] {
  const all = [...scenarios.keys()];
  if (name === undefined) return all;
  const found = all.filter((index) => scenarios[index]!.name === name);
  if (found.length > 0) return found;
  const names = scenarios.map((scenario) => `"${scenario.name}"`).join(', ');
  const message = `--scenario: the plan has no scenario "${name}"; choose one of ${names}`;
  throw new TuttiError('SETTINGS_INVALID', visibleText(message));
}
