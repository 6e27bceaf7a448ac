import { getProject, getStack, log, RunError, runtime, secret } from '@pulumi/pulumi';
import { parseStackConfig, readValues, StackConfigError } from '../config/parse.ts';
import type { Outputs } from '../describe-stack.ts';
import { isPlainUp } from '../plain-up/context.ts';
import type { LoadTestArgs } from '../args.ts';
import { LoadTest } from './load-test.ts';

/** The load test of tutti's own program, whose arguments are the configuration of the stack. */
export class ConfiguredTest extends LoadTest {
  /** Throws RunError if the configuration is invalid. */
  constructor() {
    super(getStack(), configuredArgs());
  }

  /** Returns the outputs one by one, so that those that are known need not wait for the result. */
  async stackOutputs(): Promise<Outputs> {
    await this.getData();
    // A configuration has no unknown values.
    return (await this.deployment)!.outputs;
  }

  protected override reword(message: string): string {
    return message;
  }
}

function configuredArgs(): LoadTestArgs {
  const own = `${getProject()}:`;
  const entries = Object.entries(runtime.allConfig()).filter(([key]) => key.startsWith(own));
  const values = Object.fromEntries(entries.map(([key, value]) => [key.slice(own.length), value]));
  // The SDK has no public function that tells which keys are encrypted.
  const encrypted = JSON.parse(process.env.PULUMI_CONFIG_SECRET_KEYS || '[]') as readonly string[];
  try {
    const { wait } = parseStackConfig({ project: runtime.getConfig('gcp:project'), stack: getStack(), values });
    if (wait && !isPlainUp())
      void log.warn(
        'tutti:wait applies only to plain pulumi up; to wait for the result: tutti cloud result --wait --test',
      );
  } catch (error) {
    throw error instanceof StackConfigError ? new RunError(error.message) : error;
  }
  const args = readValues(values);
  if (Object.keys(args.secretValues ?? {}).length > 0 && !encrypted.includes(`${own}secretValues`))
    throw new RunError(
      'tutti:secretValues: is not encrypted; set each value with `pulumi config set --secret --path tutti:secretValues.NAME`',
    );
  // The component refuses secret variables. The keys of earlier releases may be encrypted, and have to keep working.
  const marked = encrypted.includes(`${own}variables`) && { variables: secret(args.variables) };
  return { ...args, ...marked, name: getStack() } as unknown as LoadTestArgs;
}
