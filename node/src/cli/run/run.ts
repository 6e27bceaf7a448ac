import { resolve } from 'node:path';
import { type Command, Option } from 'commander';
import { TuttiError } from '../../lib/errors.ts';
import { visibleText } from '../../lib/escape/terminal.ts';
import { exitCodeAdvice, exitCodeMeanings, exitCodes } from '../../lib/exit-codes.ts';
import { onStopRequest } from '../../lib/process/stop-requests.ts';
import type { PlanOverrides } from '../../load/editing.ts';
import { exitCodeOf } from '../../load/judgement.ts';
import { regionsNamedIn } from '../../load/plan/schedules.ts';
import type { RunControls } from '../../load/running.ts';
import type { LocalPlan } from '../../server/standalone/local-runs.ts';
import { readingToken, readSettings } from '../../settings/read.ts';
import { addSummaryOptions, checkOutputFiles, type OutputFlags, printNote } from '../output.ts';
import { urlExamples } from '../help/overview.ts';
import { addPassEnvOption, localSecretReader, type PassEnvOptions, readPassedEnv } from '../plan/pass-env.ts';
import type { ValidateOptions } from '../plan/validate.ts';
import { adviseWithoutPlan } from '../url/advice.ts';
import { isUrl } from '../url/request-options.ts';
import { loadPlanFromEnv, loadPlanOrUrl } from '../plan/plan-file.ts';
import { progressLine, type ProgressLine } from '../terminal/progress-line.ts';
import { addPlanOptions } from '../plan/plan-overrides.ts';
import { isNullOnWindows } from '../results/out/target.ts';
import {
  addBaselineOption,
  adviseAcceptance,
  type BaselineOptions,
  onThisMachine,
  withBaseline,
} from '../results/baseline-option.ts';
import { addFromEnvOption, addRequestOptions, type RequestOptions } from '../url/request-options.ts';
import { deliverReport } from '../results/deliver.ts';
import { historyOption, type RunSaver, runSaver } from '../results/run-saver.ts';

interface RunOptions extends PlanOverrides, PassEnvOptions, BaselineOptions, OutputFlags, RequestOptions {
  readonly generators?: string;
  readonly sourceAddresses?: string;
  readonly allowMetadataAddresses?: true;
  readonly allowCode?: true;
  readonly metricsAddr?: string;
  readonly otlp?: boolean;
  readonly samples?: string;
  readonly open?: true;
  readonly history: boolean;
}

const notes = `
Exit codes of all commands:
${Object.values(exitCodes)
  .map((code) => `  ${String(code).padStart(3)}  ${exitCodeMeanings[code]}\n       ${exitCodeAdvice[code]}`)
  .join('\n')}

Examples:
${urlExamples}
  tutti run plan.yaml --pass-env TOKEN --open --out report.html
  tutti run plan.yaml --users 20 --base-url https://staging.example --var tenant=acme
  tutti run plan.yaml --json --quiet > result.json
  TARGET_URL=http://localhost:3000/ LOAD_MODEL_TYPE=Rps TARGET_RPS=50 TEST_DURATION=1m tutti run --from-env

To turn a URL and its options into a plan, replace run with init.
`;

/**
 * Adds `run` and `validate`, which use only this machine and load no code of the cluster (test/integration/load/run
 * checks that).
 */
export function addRunCommands(program: Command): void {
  const runCommand = program
    .command('run [plan]')
    .description('Run a plan on this machine alone. The plan is a file, - for standard input, or a URL to request.');
  addPassEnvOption(addPlanOptions(addRequestOptions(addFromEnvOption(runCommand))))
    .option('--generators <count>', 'number of generator processes [GENERATORS, default: one per core]')
    .option('--source-addresses <list>', 'addresses of this machine to connect from, in turn [SOURCE_ADDRESSES]')
    .option(
      '--allow-metadata-addresses',
      'let the plan send requests to link-local addresses and to the metadata servers of clouds [ALLOW_METADATA_ADDRESSES]',
    )
    .option(
      '--metrics-addr <address>',
      'where to serve GET /metrics during the run, or none [METRICS_ADDR, default: 127.0.0.1:9090]',
    )
    .option('--allow-code', 'let the plan run its own code, with your permissions and no sandbox [PLAN_ALLOW_CODE]')
    .option('--otlp', 'push metrics to OTEL_EXPORTER_OTLP_ENDPOINT during the run [OTLP_ENABLED]')
    .option('--no-otlp', 'push no metrics, even if OTLP_ENABLED is set')
    .option('--samples <file>', 'write a row for each request to this file: CSV, compressed if the name ends in .gz')
    .option('--json', 'print the result as JSON')
    .option('--quiet', 'show no progress')
    .option('--open', 'show the run on a page in the browser, and keep serving that page until Ctrl-C')
    .option(...historyOption)
    .addHelpText('after', notes)
    .action(run);
  addBaselineOption(addSummaryOptions(runCommand));
  const validateCommand = program
    .command('validate <plan>')
    .description('Check a plan without running it, and say what it will do.')
    .option('--json', 'print the parsed plan with all defaults, and with *** for values that may be secret')
    .addOption(
      new Option('--show-secrets', 'like --json, but with all values, test data and files').implies({ json: true }),
    )
    .action(async (file: string, options: ValidateOptions) =>
      (await import('../plan/validate.ts')).validate(file, options),
    );
  addPlanOptions(validateCommand);
}

/** Reads the settings. Throws SETTINGS_INVALID if they are invalid, or if they configure a cluster node. */
function settingsFor(options: RunOptions): ReturnType<typeof readSettings> {
  const settings = readSettings(process.env, {
    ...(options.generators === undefined ? {} : { generators: options.generators }),
    ...(options.sourceAddresses === undefined ? {} : { sourceAddresses: options.sourceAddresses }),
    ...(options.allowMetadataAddresses && { allowMetadataAddresses: 'true' }),
    ...(options.allowCode && { allowCode: 'true' }),
    ...(options.metricsAddr === undefined ? {} : { metricsAddress: options.metricsAddr }),
    ...(options.otlp === undefined ? {} : { otlp: String(options.otlp) }),
  });
  const { out = [], samples } = options;
  if (samples === '' || samples === '-') throw new TuttiError('SETTINGS_INVALID', '--samples: expected a file name');
  if (samples !== undefined && out.some((each) => resolve(each) === resolve(samples)))
    throw new TuttiError('SETTINGS_INVALID', '--samples: --out writes the same file');
  if (settings.clusterEnabled) {
    throw new TuttiError(
      'SETTINGS_INVALID',
      'CLUSTER_ENABLED is true, but `tutti run` uses only this machine: unset it, or use `tutti node` and `tutti submit`',
    );
  }
  return settings;
}

async function run(file: string | undefined, options: RunOptions, command: Command): Promise<void> {
  if (file === undefined && !options.fromEnv)
    command.error("error: missing required argument 'plan'; give a file or a URL, or use --from-env");
  const settings = settingsFor(options);
  const { metricsAddress } = settings;
  const metricsToken = metricsAddress === null ? null : readingToken(settings);
  const { commandLog } = await import('../terminal/command-log.ts');
  const log = commandLog(settings, options.quiet);
  const { GeneratorLauncher } = await import('../../load/run/generators/generator-launcher.ts');
  const launcher = new GeneratorLauncher({ log, niceCommand: null });
  // Start the generators now, so that they load their code while this process loads the rest of its own.
  launcher.startAhead(settings.generators);
  const given = await (file === undefined ? loadPlanFromEnv(process.env, options) : loadPlanOrUrl(file, options));
  const written = await withBaseline(given, options, onThisMachine);
  const { withShownTarget, runStandalone } = await import('../../load/running.ts');
  const readSecrets = localSecretReader(settings, readPassedEnv(options, given.plan, given.credentials));
  const loaded = { ...written, plan: withShownTarget(written.plan, await readSecrets(written.plan)) };
  await checkOutputFiles(options.out);
  const { configuredOutputs } = await import('../../outputs/configured.ts');
  const { metricsOutput } = await import('../../outputs/metrics-port.ts');
  const samplesFile = isNullOnWindows(options.samples ?? '') ? undefined : options.samples;
  const outputs = [
    ...(metricsAddress === null ? [] : [metricsOutput(log, metricsAddress, settings.apiHostNames, metricsToken)]),
    ...(await configuredOutputs(settings, process.env, { file: samplesFile }, log)),
  ];
  /** Null while no run is in progress, which happens with --open. */
  let line: ProgressLine | null = null;
  let isWriting = false;
  let saver: RunSaver | null = null;
  const warn = (note: string): void => (line === null || options.quiet ? printNote(note) : line.say(note));
  const stop = new AbortController();
  onStopRequest({
    stop: () => {
      line?.say('stopping: waiting for requests in flight (repeat to stop immediately and discard the result)');
      stop.abort();
    },
    giveUp: () => {
      line?.end();
      if (line !== null) printNote('stopped immediately: the result is discarded, and no file is written');
      else if (isWriting)
        printNote('stopped immediately: the result may be missing from the files of --out and from the history');
      if (saver?.savedId) printNote(`the history has the run up to its last save: tutti report ${saver.savedId}`);
      process.exit(exitCodes.stopped);
    },
  });
  const execute = async (
    { plan, text, files }: LocalPlan,
    signal: AbortSignal,
    onCreated?: (run: RunControls) => void,
  ): Promise<void> => {
    const regions = regionsNamedIn(plan).join(', ');
    if (regions !== '')
      printNote(`this machine sends the parts of all regions (${visibleText(regions)}); only a cluster divides them`);
    const shown = (line = progressLine(options));
    const saving = (saver = runSaver(options.history, warn));
    let controls: RunControls | undefined;
    const report = await runStandalone({
      ...settings,
      plan,
      planText: text,
      readSecrets,
      signal,
      log,
      launcher,
      ...(files && { files }),
      onCreated: (created) => {
        controls = created;
        onCreated?.(created);
      },
      outputs,
      savePartial: saving?.savePartial,
      onProgress: (progress, live) => shown.show(progress, live),
    })
      .finally(() => {
        launcher.closeSpares();
        shown.end();
        line = null;
      })
      .catch(async (error: unknown) => {
        await saving?.end(null);
        throw error;
      });
    isWriting = true;
    const forTerminal = controls?.reportForTerminal();
    const delivered = deliverReport(report, { ...options, plan: { text }, forTerminal, saver: saving });
    await delivered.finally(() => (isWriting = false));
    if (file === undefined || isUrl(file)) adviseWithoutPlan(report);
    await adviseAcceptance(report);
    process.exitCode = exitCodeOf(report);
  };
  if (options.open !== true) return execute(loaded, stop.signal);
  const { runWithPage } = await import('./run-with-page.ts');
  await runWithPage(loaded, { execute, readSecrets, signal: stop.signal, log, baseline: options.baseline });
}
