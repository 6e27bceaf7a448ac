import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import type { Interrupts } from '../../../node/src/for-infra/commands.ts';
import { type CloudCommand, type CloudContext, type CommandOptions, textOf } from './command.ts';
import { automationEngine } from './pulumi/automation.ts';
import { rememberProject } from './pulumi/engine.ts';
import { computeRequests, googleRest, userCredentials } from '../google/requests.ts';
import { computeOf } from '../google/compute.ts';
import { endpointsOf } from '../google/endpoints.ts';
import { loggingOf } from '../google/logging.ts';
import { networkFactsOf } from '../google/network-facts.ts';
import { networksOf } from '../google/networks.ts';
import { poolsOf } from '../google/pools.ts';
import { projectFactsOf } from '../google/project.ts';
import { secretsOf } from '../google/secrets.ts';
import { storageOf } from '../google/storage.ts';
import { createPrinter } from './printer.ts';
import { chooseStack } from './stacks/choose.ts';
import { leftoverWarnings, OwnStack, ownStacksIn, stacksFolder } from './stacks/own-stacks.ts';
import { gcloudTunnels } from './tunnel/gcloud.ts';

const infra = fileURLToPath(new URL('../..', import.meta.url));

/** Connects a command to Pulumi, Google and the terminal, and warns of stacks that earlier runs have left. */
export function contextOf(
  command: CloudCommand,
  options: CommandOptions,
  interrupts: Interrupts,
  inBucket?: OwnStack,
): CloudContext {
  const printer = createPrinter(process.stdout, process.stderr, options.json === true);
  const folders = { own: stacksFolder(process.env), infra };
  const condition = inBucket === undefined ? '' : ' (both without TUTTI_CLOUD_STATE)';
  for (const warning of leftoverWarnings(ownStacksIn(folders.own))) printer.progress(`${warning}${condition}`);
  const chosen = inBucket ?? chooseStack(options, folders, command);
  const { engine, projectId } = rememberProject(automationEngine(chosen, (line) => printer.progress(line)));
  const quotaProject = (): string | null => projectId() ?? textOf(options, 'project');
  const credentials = userCredentials();
  const endpoints = endpointsOf(process.env);
  const boundTo = (signal: AbortSignal): CloudContext => {
    const rest = googleRest({ endpoints, credentials, signal, quotaProject });
    return {
      engine,
      own: chosen instanceof OwnStack ? chosen : null,
      compute: computeOf(computeRequests({ endpoint: endpoints.compute, credentials, signal })),
      pools: poolsOf(rest),
      networks: networksOf(rest),
      networkFacts: networkFactsOf(rest),
      storage: storageOf({ endpoint: endpoints.storage, credentials, signal }),
      logging: loggingOf(rest),
      secrets: secretsOf(rest),
      facts: projectFactsOf(rest, credentials),
      tunnels: gcloudTunnels(signal),
      printer,
      nowMs: () => performance.now(),
      unixMs: () => Date.now(),
      pause: (ms) => delay(ms, undefined, { signal }),
      signal,
      secondSignal: interrupts.second,
      boundTo,
      confirm: process.stdin.isTTY && process.stderr.isTTY ? (question) => askUser(question, signal) : null,
    };
  };
  return boundTo(interrupts.first);
}

/** The terminal keeps its normal mode, so Ctrl-C is still a signal. Ctrl-C and the end of the input both mean no. */
function askUser(question: string, signal: AbortSignal): Promise<boolean> {
  process.stderr.write(`${question} [y/N] `);
  const lines = createInterface({ input: process.stdin, terminal: false, signal });
  return new Promise((resolve) => {
    lines.once('close', () => resolve(false));
    lines.once('line', (answer) => {
      resolve(/^y(es)?$/i.test(answer.trim()));
      lines.close();
    });
  });
}
