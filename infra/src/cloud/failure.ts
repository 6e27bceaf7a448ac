import { type ExitCode, exitCodes } from '../../../node/src/lib/exit-codes.ts';
import { StackConfigError } from '../config/parse.ts';

/**
 * A failure to show to the user. The message names the problem and the remedy, and the exit code gives the kind of
 * failure.
 */
export class CloudFailure extends Error {
  readonly exitCode: ExitCode;
  /** The message without `whileUp`. */
  readonly problem: string;

  /** `whileUp` is advice that helps only as long as the stack exists. */
  constructor(
    problem: string,
    exitCode: ExitCode = exitCodes.unexpected,
    options?: ErrorOptions & { readonly whileUp?: string },
  ) {
    super(options?.whileUp === undefined ? problem : `${problem}; ${options.whileUp}`, options);
    this.problem = problem;
    this.name = 'CloudFailure';
    this.exitCode = exitCode;
  }

  /** For a wrong flag, plan or configuration. */
  static input(message: string): CloudFailure {
    return new CloudFailure(message, exitCodes.invalidInput);
  }
}

/** Turns the problems that a function finds in the configuration of a stack into a CloudFailure. */
export async function orInputFailure<Made>(make: () => Made | Promise<Made>): Promise<Made> {
  try {
    return await make();
  } catch (thrown) {
    if (!(thrown instanceof StackConfigError)) throw thrown;
    throw new CloudFailure(thrown.message, exitCodes.invalidInput, { cause: thrown });
  }
}
