import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { type CloudCommand, type CommandOptions, textOf } from '../command.ts';
import { CloudFailure } from '../../failure.ts';
import { definesStack, definitionOf } from './flags.ts';
import { defaultStackName, deletedStacksIn, OwnStack, ownStacksIn } from './own-stacks.ts';

/** A stack that the user has created with Pulumi's commands. */
export interface PulumiStack {
  /** The folder of Pulumi.yaml. */
  readonly folder: string;
  /** Null for the selected stack (`pulumi stack select`). */
  readonly name: string | null;
}

export interface StackFolders {
  readonly own: string;
  /** The folder of the program. It has a Pulumi.yaml only in a clone. */
  readonly infra: string;
}

/**
 * Returns the stack that a command is about. Without `--stack`, the Pulumi stacks in a clone's infra folder take
 * precedence over the stacks that flags have defined. With `worksAfterDestroy`, the last choice is the stack that was
 * deleted most recently. Throws CloudFailure if there is none, or several.
 */
export function chooseStack(
  options: CommandOptions,
  folders: StackFolders,
  { worksAfterDestroy }: Pick<CloudCommand, 'worksAfterDestroy'> = {},
): OwnStack | PulumiStack {
  const name = textOf(options, 'stack');
  const folder = textOf(options, 'cwd');
  if (definesStack(options)) {
    if (folder !== null)
      throw CloudFailure.input('--cwd names a Pulumi project, so you cannot combine it with --project');
    // The name becomes a folder, so it is checked first.
    const { stack } = definitionOf(options, name ?? defaultStackName(textOf(options, 'project') ?? '')).config;
    return new OwnStack(folders.own, stack);
  }
  if (folder !== null) return { folder, name };
  const isClone = existsSync(join(folders.infra, 'Pulumi.yaml'));
  const inClone = { folder: folders.infra, name };
  // A command that is given its bucket never opens the stack.
  if (textOf(options, 'bucket') !== null) return inClone;
  if (name === null && isClone && readdirSync(folders.infra).some((file) => /^Pulumi\..+\.yaml$/.test(file)))
    return inClone;
  const own = ownStacksIn(folders.own).filter((stack) => name === null || stack.name === name);
  if (own.length === 1) return own[0]!;
  if (own.length > 1)
    throw CloudFailure.input(`name the stack with --stack: ${own.map((stack) => stack.name).join(', ')}`);
  if (worksAfterDestroy && !existsSync(join(folders.infra, `Pulumi.${name ?? ''}.yaml`))) {
    const deleted = deletedStacksIn(folders.own).findLast((stack) => name === null || stack.name === name);
    if (deleted !== undefined) return deleted;
  }
  if (isClone) return inClone;
  throw CloudFailure.input(
    `there is no stack${name === null ? '' : ` ${name}`} in ${folders.own}; to define one, pass --project and --regions to run, up or doctor`,
  );
}
