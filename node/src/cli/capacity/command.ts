import type { Command } from 'commander';
import { addClusterOptions } from '../cluster/connect.ts';
import { addPassEnvOption } from '../plan/pass-env.ts';
import { addFileOption } from '../output.ts';
import { addTargetOptions, arrivalsOption, parseDuration, parseRate } from '../plan/plan-overrides.ts';
import { addBaselineOption } from '../results/baseline-option.ts';
import { addRequestOptions } from '../url/request-options.ts';
import type { CapacityOptions } from './capacity.ts';

export function addCapacityCommand(program: Command): void {
  const command = program
    .command('capacity <plan>')
    .description('Find the highest rate that the target can sustain, from this machine or from a cluster.')
    .requiredOption('--max <rate>', 'iterations per second that the search never exceeds', parseRate)
    .option('--min <rate>', 'the rate to begin with (default: a tenth of --max, and at most 10)', parseRate)
    .option(
      '--load <scenario>',
      'raise the load of this scenario, and keep the others steady (default: the shared load)',
    )
    .option(
      '--duration <time>',
      'how long to test each rate; up to 8 times as long if that is too short to tell (default: 20s, plus the think time of an iteration)',
      parseDuration,
    )
    .addOption(arrivalsOption())
    .option('--generators <count>', 'number of generator processes of this machine [GENERATORS, default: one per core]')
    .option('--allow-code', 'let the plan run its own code, with your permissions and no sandbox [PLAN_ALLOW_CODE]')
    .option('--metrics-addr <address>', 'where to serve GET /metrics during each run (default: none)')
    .option('--cluster', 'send the load from a cluster; --node implies this')
    .option('--quiet', 'show no progress')
    .addHelpText(
      'after',
      '\nThe search overloads the target on purpose. Use it only on a target that you may overload.\n' +
        '\nExamples:\n  tutti capacity plan.yaml --max 500 --out capacity.html\n' +
        '  tutti capacity plan.yaml --max 20000 --min 500 --node http://127.0.0.1:8081\n',
    )
    .action(async (file: string, options: CapacityOptions) => (await import('./capacity.ts')).capacity(file, options));
  addPassEnvOption(addClusterOptions(addBaselineOption(addTargetOptions(command), { mayAccept: false })));
  addRequestOptions(command);
  addFileOption(command, 'write the result to this file or gs:// object: .html, .md or .json; may be repeated');
}
