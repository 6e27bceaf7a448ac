import { runtime } from '@pulumi/pulumi';
import { exitCodes } from '../../../node/src/lib/exit-codes.ts';

const noVerdict = {
  verdict: 'unknown',
  exitCode: exitCodes.unexpected,
  reports: [],
  verdictLink: '',
  verdictSummary: 'No result: the last update ended early; repeat it',
};

/**
 * Keeps an update that fails or is cancelled from leaving the verdict of an earlier test in the stack's outputs. Pulumi
 * saves the outputs that were registered last, so those of the program replace these if it gets that far.
 *
 * This is only for tutti's own program. In another program, tutti cannot tell which outputs depend on the verdict, and
 * would store secret outputs as plain text.
 */
export async function withdrawEarlierVerdict(): Promise<void> {
  const stack = runtime.getStackResource();
  if (stack === undefined) return;
  // An engine that cannot show the earlier outputs must not block the update.
  const found: unknown = await runtime.invoke('pulumi:pulumi:getResource', { urn: stack.urn }).catch(() => ({}));
  const { state } = found as { readonly state?: Readonly<Record<string, unknown>> };
  // A preview asks too. Otherwise it would plan to delete the built-in provider that answers.
  if (runtime.isDryRun() || typeof state?.verdict !== 'string') return;
  // After an exception, the SDK would register no outputs, which brings the earlier ones back. But it registers only once.
  stack['registerOutputs']({ ...state, ...noVerdict });
  stack['getData']().then(
    (outputs) => runtime.registerResourceOutputs(stack, outputs),
    // The SDK reports the exception.
    () => undefined,
  );
}
