import { CommandFailure } from '../../node/src/for-infra/commands.ts';
import { exitCodes } from '../../node/src/lib/exit-codes.ts';
import { StackConfigError } from './config/parse.ts';

/** A failure of `tutti cloud`. */
export class CloudFailure extends CommandFailure {}

/** Turns the problems that a function finds in the configuration of a stack into a CloudFailure. */
export async function orInputFailure<Made>(make: () => Made | Promise<Made>): Promise<Made> {
  try {
    return await make();
  } catch (thrown) {
    if (!(thrown instanceof StackConfigError)) throw thrown;
    throw new CloudFailure(thrown.message, exitCodes.invalidInput, { cause: thrown });
  }
}
