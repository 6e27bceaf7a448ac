import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { neverAborted } from '../../../../node/src/lib/async/backoff.ts';
import type { ExitCode } from '../../../../node/src/lib/exit-codes.ts';
import { LastMessage } from '../../../../node/src/lib/log-throttle.ts';
import { stackSchema } from '../../config/schema.ts';
import { type CloudCommand, type CloudContext, type CommandOptions, textOf } from '../command.ts';
import { CloudFailure } from '../../failure.ts';
import type { Engine } from '../pulumi/engine.ts';
import { definesStack } from './flags.ts';
import { OwnStack, stacksFolder } from './own-stacks.ts';
import { renewEveryMs, StackLease } from './stack-lease.ts';

/** Where a stack keeps its state, so that commands on any computer can use it. */
export interface StateBucket {
  readonly stack: string;
  readonly bucket: string;
  /** Holds only this stack. */
  readonly folder: string;
  readonly passphrase: string;
}

/** Reads TUTTI_CLOUD_STATE. Returns null without it, or if the options name another source. Throws CloudFailure. */
export function stateBucketOf(options: CommandOptions, environment: NodeJS.ProcessEnv): StateBucket | null {
  const { TUTTI_CLOUD_STATE: url, PULUMI_CONFIG_PASSPHRASE: passphrase } = environment;
  if (!url || textOf(options, 'cwd') !== null || textOf(options, 'bucket') !== null) return null;
  const [, bucket, path = ''] = /^gs:\/\/([a-z\d][a-z\d._-]+)((?:\/\w[\w.-]*)*)\/?$/.exec(url) ?? [];
  if (bucket === undefined)
    throw CloudFailure.input(`TUTTI_CLOUD_STATE: expected gs://BUCKET or gs://BUCKET/FOLDER, not "${url}"`);
  if (!passphrase)
    throw CloudFailure.input(
      'TUTTI_CLOUD_STATE needs PULUMI_CONFIG_PASSPHRASE, which encrypts the keys and secrets in the state; use the same one in every job',
    );
  const stack = textOf(options, 'stack');
  if (stack === null)
    throw CloudFailure.input('TUTTI_CLOUD_STATE needs --stack, because the default name differs between computers');
  if (!stackSchema.shape.stack.safeParse(stack).success)
    throw CloudFailure.input('--stack: expected up to 16 lower-case letters, digits and hyphens, such as load-1');
  return { stack, bucket, folder: `${path}/tutti-stacks/${stack}`.slice(1), passphrase };
}

/** Runs a command on a temporary copy of tutti's files of the stack. Pulumi reads and writes the bucket itself. */
export async function runWithStateBucket(
  state: StateBucket,
  connect: (own: OwnStack) => CloudContext,
  command: CloudCommand,
  args: readonly string[],
  options: CommandOptions,
): Promise<ExitCode> {
  const { bucket, folder, passphrase, stack } = state;
  const url = `gs://${bucket}/${folder}`;
  const copy = mkdtempSync(join(tmpdir(), 'tutti-stack-'));
  try {
    const own = new OwnStack(stacksFolder(process.env), stack, { url, passphrase, copy });
    const context = connect(own);
    // An interrupted command still has to save the stack.
    const lease = new StackLease(context.boundTo(neverAborted).storage, bucket, `${folder}/tutti.json`);
    const run = (given: CloudContext): Promise<ExitCode> => {
      const isKnown = own.record !== null || (command.worksAfterDestroy === true && own.keptResults !== null);
      if (isKnown || definesStack(options) || command.worksWithoutStack) return command.run(given, args, options);
      throw CloudFailure.input(
        `there is no stack in ${url}; to define one, pass --project and --regions to run, up or doctor`,
      );
    };
    if (command.changesStack) return await whileHolding(lease, state, { ...context, own }, run);
    own.restore((await lease.read()).files);
    return await run(context);
  } finally {
    rmSync(copy, { recursive: true, force: true });
  }
}

async function whileHolding(
  lease: StackLease,
  { bucket, folder }: StateBucket,
  context: CloudContext & { readonly own: OwnStack },
  run: (context: CloudContext) => Promise<ExitCode>,
): Promise<ExitCode> {
  const { own, printer } = context;
  const { storage } = context.boundTo(neverAborted);
  const warned = new LastMessage();
  const warn = (thrown: unknown): void => {
    const warning = `warning: could not save stack ${own.name} in gs://${bucket}: ${(thrown as Error).message}`;
    if (warned.changesTo(warning)) printer.progress(warning);
  };
  const renew = (): Promise<void> => lease.renew(own.files);
  const release = async (): Promise<void> => {
    if (own.isForgotten) {
      await renew();
      // Pulumi's history and backups hold the keys and secrets of the deleted stack.
      await storage.removeAll(bucket, `${folder}/.pulumi/`);
    }
    await lease.release(own.files);
  };
  own.restore(await lease.acquire(context));
  const timer = setInterval(() => void renew().catch(warn), renewEveryMs);
  try {
    // A Pulumi that was killed leaves its lock behind.
    await storage.removeAll(bucket, `${folder}/.pulumi/locks/`);
    return await run(beforeEachChange(context, renew));
  } finally {
    clearInterval(timer);
    await release().catch(warn);
  }
}

/** Pulumi must create nothing that another job could not find, and must not change a stack that another job has taken. */
function beforeEachChange(context: CloudContext, renew: () => Promise<void>): CloudContext {
  const engine: Engine = {
    ...context.engine,
    up: (...args) => renew().then(() => context.engine.up(...args)),
    destroy: (...args) => renew().then(() => context.engine.destroy(...args)),
  };
  return { ...context, engine, boundTo: (signal) => beforeEachChange(context.boundTo(signal), renew) };
}
