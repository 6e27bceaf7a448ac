import type { EngineEvent, OpMap, Stack, UpOptions } from '@pulumi/pulumi/automation/index.js';
import { resolve } from 'node:path';
import { withLevel } from '../../../../node/src/lib/progress.ts';
import { TuttiError } from '../../../../node/src/lib/errors.ts';
import { exitCodes } from '../../../../node/src/lib/exit-codes.ts';
import { parseStackConfig } from '../../config/parse.ts';
import type { StackConfig } from '../../config/schema.ts';
import { outputsSchema, type StackOutputs } from '../../outputs.ts';
import { loadCloudPlan, overridesOf, provisionsOf, readPlanValues } from '../../plan-file.ts';
import { planWarnings } from '../../operations/checks.ts';
import { requireOwnProgram } from '../deployed.ts';
import { CloudFailure, orInputFailure } from '../../failure.ts';
import type { PulumiStack } from '../stacks/choose.ts';
import { OwnStack } from '../stacks/own-stacks.ts';
import { DownloadProgress } from './downloads.ts';
import type { Engine, NodeDisk, ProgressListener } from './engine.ts';
import { EventFormatter, withoutColors } from './events.ts';
import { findPulumi, PulumiError } from './pulumi-command.ts';

const bucketType = 'gcp:storage/bucket:Bucket';

type Operation = (stack: Stack, options: Pick<UpOptions, 'onEvent' | 'signal'>) => Promise<OpMap | undefined>;

const operations = {
  preview: async (stack, options) => (await stack.preview(options)).changeSummary,
  up: async (stack, options) => (await stack.up(options)).summary.resourceChanges,
  previewDestroy: async (stack, options) => (await stack.previewDestroy(options)).changeSummary,
  destroy: async (stack, options) => (await stack.destroy(options)).summary.resourceChanges,
} satisfies Record<string, Operation>;

interface StoredResource {
  readonly urn: string;
  readonly type: string;
  readonly id?: string;
  readonly parent?: string;
  readonly retainOnDelete?: boolean;
  readonly inputs?: { readonly zone?: string; readonly labels?: { readonly node?: string } };
  readonly outputs?: { readonly selfLink?: string };
}

async function resourcesOf(stack: Stack): Promise<readonly StoredResource[]> {
  const state = (await stack.exportStack().catch(rethrow)).deployment as { resources?: StoredResource[] } | null;
  return state?.resources ?? [];
}

function disksAmong(resources: readonly StoredResource[]): readonly NodeDisk[] {
  const machines = resources.filter(({ outputs }) => outputs?.selfLink?.includes('/instances/'));
  return resources
    .filter(({ type }) => type === 'gcp:compute/disk:Disk')
    .map(({ inputs, parent }) => ({
      nodeId: inputs!.labels!.node!,
      zone: inputs!.zone!,
      isUsed: machines.some((machine) => machine.urn === parent || machine.parent === parent),
    }));
}

/** Runs Pulumi on the local program. Opens the stack on first use, and tells of warnings and of installing Pulumi. */
export function automationEngine(chosen: OwnStack | PulumiStack, tell: ProgressListener): Engine {
  let opened: Promise<Stack> | null = null;
  const open = (): Promise<Stack> => (opened ??= openStack(chosen, tell).catch(rethrow));
  const operation =
    (name: keyof typeof operations): Engine['up'] =>
    async (onProgress, signal) => {
      const lines = new EventFormatter(name === 'preview' || name === 'previewDestroy');
      const downloads = new DownloadProgress(onProgress);
      const onEvent = (event: EngineEvent): void => {
        downloads.see(event);
        const line = lines.format(event);
        if (line !== null) onProgress(line, event.diagnosticEvent?.severity === 'info');
      };
      const onAbort = (): void => onProgress('interrupted; waiting for Pulumi to finish what it has begun ...');
      signal.addEventListener('abort', onAbort);
      try {
        return (await operations[name](await open(), { onEvent, signal }).catch(rethrow)) ?? {};
      } finally {
        downloads.stop();
        signal.removeEventListener('abort', onAbort);
      }
    };
  return {
    async stack() {
      // The folder of a stack may have been deleted and saved again since it was opened.
      if (chosen instanceof OwnStack && !chosen.isPrepared) opened = null;
      return (await open()).name;
    },
    config: async () => configOf(await open()),
    async checkPlan(config) {
      try {
        if (config.plan !== undefined) {
          const { plan } = await loadCloudPlan(
            resolve(chosen.folder, config.plan),
            provisionsOf(config),
            config.regions,
            overridesOf(config),
          );
          for (const warning of planWarnings(plan, config)) tell(withLevel(warning, 'warning'));
        }
      } catch (thrown) {
        const { code, message } = TuttiError.from(thrown);
        throw code === 'PLAN_INVALID' ? CloudFailure.input(message) : thrown;
      }
      await orInputFailure(() => readPlanValues(config, chosen.folder));
    },
    configure: async (path, value) => (await open()).setConfig(path, { value }, true).catch(rethrow),
    outputs: async () => outputsOf(await open()),
    async retainedBucket() {
      const resources = await resourcesOf(await open());
      const kept = resources.find(({ type, retainOnDelete }) => type === bucketType && retainOnDelete === true);
      return kept?.id ?? null;
    },
    disks: async () => disksAmong(await resourcesOf(await open())),
    preview: operation('preview'),
    up: operation('up'),
    previewDestroy: operation('previewDestroy'),
    destroy: operation('destroy'),
  };
}

async function configOf(stack: Stack): Promise<StackConfig> {
  const all = await stack.getAllConfig().catch(rethrow);
  const own = Object.entries(all).filter(([key]) => key.startsWith('tutti:'));
  if (own.length === 0) requireOwnProgram(await outputsOf(stack));
  const values = Object.fromEntries(own.map(([key, { value }]) => [key.slice('tutti:'.length), value]));
  return orInputFailure(() => parseStackConfig({ project: all['gcp:project']?.value, stack: stack.name, values }));
}

/** Parses the outputs of a stack; null if there are none. Throws CloudFailure if another version or program wrote them. */
async function outputsOf(stack: Stack): Promise<StackOutputs | null> {
  const entries = Object.entries(await stack.outputs().catch(rethrow));
  const outputs = Object.fromEntries(entries.map(([name, { value }]) => [name, value as unknown]));
  if (Object.keys(outputs).length === 0) return null;
  // The user's own program exports the outputs of its LoadTest as one object.
  const parsed = outputsSchema.safeParse(outputs.tutti ?? outputs);
  if (parsed.success) return parsed.data;
  // Every version of tutti's own program exports `clusterNodes`.
  if ((outputs.tutti ?? outputs.clusterNodes) === undefined)
    throw CloudFailure.input(
      'the outputs of this stack name no cluster; if its program has a LoadTest, add `export const tutti = test.outputs` and deploy it as usual',
    );
  const problems = parsed.error.issues.map(({ path, message }) => `${path.join('.')}: ${message}`).join('; ');
  throw new CloudFailure(
    `another version deployed this stack, and this version cannot read its outputs (${problems}); to update it: tutti cloud up`,
  );
}

const missingStack = /no stack named '([^']+)' found/;

async function openStack(chosen: OwnStack | PulumiStack, onInstall: ProgressListener): Promise<Stack> {
  const { LocalWorkspace, Stack } = await import('@pulumi/pulumi/automation/index.js');
  const { folder } = chosen;
  const isOwn = chosen instanceof OwnStack;
  const pulumiCommand = await findPulumi(isOwn ? onInstall : null);
  const workspace = await LocalWorkspace.create({
    workDir: folder,
    pulumiCommand,
    // The commands check and wait by themselves. A program that waited would keep them from starting stopped machines.
    envVars: { ...(isOwn && chosen.prepare()), TUTTI_CLOUD_COMMAND: 'true' },
  });
  const name = chosen.name ?? (await workspace.stack())?.name;
  if (name === undefined)
    throw CloudFailure.input(
      `no stack is selected in ${folder}; name one with --stack NAME, select one (cd ${folder} && pulumi stack select), or create one (tutti cloud up --project ID --regions NAMES)`,
    );
  try {
    return await Stack.select(name, workspace);
  } catch (thrown) {
    if (isOwn && thrown instanceof PulumiError && missingStack.test(thrown.message))
      return Stack.create(name, workspace);
    throw thrown;
  }
}

/** Throws a CloudFailure with the last lines of a Pulumi error. The full text repeats all progress. */
function rethrow(cause: unknown): never {
  if (cause instanceof CloudFailure) throw cause;
  const text = withoutColors((cause as Error).message);
  const name = missingStack.exec(text)?.[1];
  const remedy = name === undefined ? '' : `; to create it: pulumi stack init ${name}`;
  const exitCode = name === undefined ? exitCodes.unexpected : exitCodes.invalidInput;
  throw new CloudFailure(`pulumi: ${text.split('\n').slice(-12).join('\n')}${remedy}`, exitCode, { cause });
}
