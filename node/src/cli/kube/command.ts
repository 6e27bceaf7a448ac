import { type Command, InvalidArgumentError, Option } from 'commander';
import { parseDurationMs } from '../../lib/text/units.ts';
import { addSummaryOptions } from '../output.ts';
import { addPlanOptions } from '../plan/plan-overrides.ts';
import { addBaselineOption } from '../results/baseline-option.ts';
import { historyOption } from '../results/run-saver.ts';
import { addRequestOptions } from '../url/request-options.ts';
import type { KubeOptions } from './options.ts';

const maxNodes = 100;
const minWaitMs = 30_000;

const repeatable = [
  ['--label <key=value>', 'a label for all objects'],
  ['--annotation <key=value>', 'an annotation for the pods'],
  ['--toleration <key[=value][:effect]>', 'let the pods run on machines with this taint'],
  ['--node-selector <key=value>', 'run only on machines with this label'],
  ['--secret <name=file>', 'let the plan read this file as ${secret.NAME}'],
  ['--env <name>', 'let the plan read this environment variable as ${env.NAME}'],
  [
    '--setting <name[=value]>',
    'a node setting, such as NODE_EXTRA_CA_CERTS=ca.pem; without a value, from the environment',
  ],
] as const;

const notes = `
You need kubectl, and rights in one namespace (docs/guides/kubernetes.md).
Ctrl-C stops the run, prints its result and deletes everything; a second one does not wait for the result.
If this command is killed, the run goes on. Start the same command again to get its result.
The exit code is that of the run, or 1 if something may be left.

Examples:
  tutti kube run plan.yaml --nodes 20 --out report.html
  tutti kube run http://shop.staging:8080/ --rate 500 --namespace load --open
`;

/** Adds `tutti kube`. Its code loads only when it runs. */
export function addKubeCommand(program: Command): void {
  const kube = program.command('kube').description('Run a plan on Kubernetes; see tutti kube run --help.');
  const run = kube
    .command('run <plan>')
    .description('Create nodes as pods, run a plan on them, print the result, and delete them.')
    .showHelpAfterError('(tutti kube run --help lists its options)')
    .option('--nodes <count>', 'number of pods that send load', parseNodes, 3)
    .option('--context <name>', 'context of kubectl (default: the current one)')
    .option('-n, --namespace <name>', 'namespace for the pods (default: that of the context)')
    .option('--cpu <cores>', 'cores to request for each pod, such as 4 or 500m', parseCores, 1)
    .option('--cpu-limit <cores>', 'for a namespace that requires a limit (default: none)', parseCores)
    .option('--memory <size>', 'memory of each pod, such as 2Gi (default: based on --cpu and the plan)', parseMib)
    .option('--image <name>', 'any image with Node.js, sh, nice, tar and gzip (default: the official Node.js image)')
    .option('--image-pull-secret <name>', 'Secret with the credentials for the image registry')
    .option('--service-account <name>', 'service account of the pods');
  for (const [flags, help] of repeatable)
    run.option(flags, `${help}; may be repeated`, (one, earlier?: string[]) => [...(earlier ?? []), one]);
  run
    .option('--allow-code', 'let the plan run its own code on the nodes')
    .option('--name <name>', 'name of the Job (default: derived from the plan and this machine)', parseName)
    .addOption(waitOption('--start-timeout <time>', 'how long the pods may take to form a cluster', '10m'))
    .addOption(
      waitOption(
        '--ttl <time>',
        'how long to keep the pods after the run if this command is killed; at least 30s',
        '30m',
      ),
    )
    .option('--dry-run', 'print the objects, without secrets, and create nothing')
    .option('--open', 'show the live page in a browser during the run');
  addSummaryOptions(addRequestOptions(addPlanOptions(addBaselineOption(run))))
    .option('--json', 'print the result as JSON')
    .option('--quiet', 'show no progress of the run')
    .option(...historyOption)
    .addHelpText('after', notes)
    .action(async (plan: string, options: KubeOptions) => (await import('./run.ts')).runOnKubernetes(plan, options));
  kube.command('pod', { hidden: true }).action(async () => {
    await (await import('./pod/prepare-pod.ts')).preparePod(process.env);
    await program.commands.find((command) => command.name() === 'node')!.parseAsync([], { from: 'user' });
  });
}

const waitOption = (flags: string, help: string, fallback: string): Option =>
  new Option(flags, help).argParser(parseWaitMs).default(parseWaitMs(fallback), fallback);

function parseWaitMs(text: string): number {
  const parsed = parseDurationMs(/^\d+$/.test(text) ? Number(text) : text);
  if (!parsed.ok) throw new InvalidArgumentError(parsed.message);
  if (parsed.value < minWaitMs) throw new InvalidArgumentError(`expected at least ${minWaitMs / 1000}s`);
  return parsed.value;
}

function parseNodes(text: string): number {
  if (/^[1-9]\d*$/.test(text) && Number(text) <= maxNodes) return Number(text);
  throw new InvalidArgumentError(`expected a whole number from 1 to ${maxNodes}; for more load, raise --cpu`);
}

function parseCores(text: string): number {
  const cores = /^\d+m$/.test(text) ? parseInt(text) / 1000 : /^\d*\.?\d{1,3}$/.test(text) ? Number(text) : 0;
  if (cores > 0) return cores;
  throw new InvalidArgumentError('expected cores as in Kubernetes, such as 2, 0.5 or 500m');
}

function parseMib(text: string): number {
  const [, count, unit] = /^(\d*\.?\d+)([MG]i?)$/.exec(text) ?? [];
  const bytes = { M: 1e6, G: 1e9, Mi: 2 ** 20, Gi: 2 ** 30 }[unit ?? ''];
  if (bytes === undefined) throw new InvalidArgumentError('expected a size as in Kubernetes, such as 512Mi or 2Gi');
  return Math.ceil((Number(count) * bytes) / 2 ** 20);
}

function parseName(text: string): string {
  if (/^[a-z]([a-z\d-]{0,38}[a-z\d])?$/.test(text)) return text;
  throw new InvalidArgumentError('expected up to 40 lower-case letters, digits and hyphens, beginning with a letter');
}
