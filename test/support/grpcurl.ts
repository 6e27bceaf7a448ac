import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { condaProgram } from '../apps/support/install.ts';

/** Returns the path of grpcurl in the pinned version: a gRPC client in Go for the command line. @throws Unavailable */
export const findGrpcurl = (): Promise<string> => condaProgram('grpcurl', 'grpcurl=1.9.3');

export interface GrpcAnswer {
  /** The response, or an empty object after an error. */
  readonly response: Readonly<Record<string, unknown>>;
  /** What grpcurl says about an error, with the name of the status; empty after a response. */
  readonly error: string;
}

/** Runs grpcurl. A call that the server refuses resolves, too. */
export async function grpcurl(program: string, args: readonly string[]): Promise<GrpcAnswer> {
  try {
    const { stdout } = await promisify(execFile)(program, ['-max-time', '60', ...args]);
    return { response: JSON.parse(stdout) as GrpcAnswer['response'], error: '' };
  } catch (error) {
    const { stderr } = error as { readonly stderr?: string };
    if (stderr === undefined || stderr === '') throw error;
    return { response: {}, error: stderr };
  }
}
