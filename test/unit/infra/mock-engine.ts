import type { CustomResourceOptions } from '@pulumi/pulumi';
import type { MockCallArgs, MockResourceArgs } from '@pulumi/pulumi/runtime/mocks.js';

export interface Registered {
  readonly type: string;
  readonly name: string;
  /** The type of the component that contains it; null at the top level of the stack. */
  readonly parent: string | null;
  readonly inputs: Record<string, unknown>;
  readonly isRetained: boolean;
  /** Whether the engine deletes it before it creates its replacement. */
  readonly isDeletedFirst: boolean;
  /** The id of the existing resource that it adopts. */
  readonly adopts: string | null;
  /** Inputs whose changes the engine ignores. */
  readonly ignored: readonly string[];
  /** When the program requested it and when it existed, as positions in one sequence of all these events. */
  readonly askedAt: number;
  readonly madeAt: number;
}

type Answer = Pick<Registered, 'inputs' | 'askedAt' | 'madeAt'>;

export interface Graph {
  readonly resources: readonly Registered[];
  readonly outputs: Record<string, unknown>;
}

export interface EngineOptions {
  readonly preview?: boolean;
  /** The results of the provider functions that the program may call, by token. An error is thrown, and a function is called. */
  readonly functions?: Readonly<Record<string, object>>;
  readonly config?: Readonly<Record<string, string>>;
}

/**
 * Runs a program against a mock engine, which invents the computed outputs, and returns the resources that the program
 * declared. The SDK is imported here, since that takes half a second.
 */
export async function graphOf(
  program: () => Promise<object>,
  { preview = false, config = {}, functions = {} }: EngineOptions = {},
): Promise<Graph> {
  const { runtime, output } = await import('@pulumi/pulumi');
  const declared: Omit<Registered, keyof Answer>[] = [];
  const answers = new Map<string, Answer>();
  let moment = 0;
  const newResource = async (args: MockResourceArgs): Promise<{ id: string; state: object }> => {
    const askedAt = moment++;
    // Resources that a machine needs are slow, so that a machine that does not wait for them is created first.
    for (let turn = 0; turn < slowness(args); turn++) await new Promise(setImmediate);
    const inputs = args.inputs as Record<string, unknown>;
    answers.set(`${args.type} ${args.name}`, { inputs, askedAt, madeAt: moment++ });
    return { id: `id of ${args.name}`, state: { ...inputs, ...computed(args) } };
  };
  const call = ({ token, inputs }: MockCallArgs): object => {
    const result = functions[token] ?? new Error(`the program must not call ${token}`);
    // The SDK takes the message from where gRPC puts it.
    if (result instanceof Error) throw Object.assign(result, { details: result.message });
    return typeof result === 'function' ? (result as (args: unknown) => object)(inputs) : result;
  };
  runtime.setAllConfig(config);
  await runtime.setMocks({ newResource, call }, 'tutti', 'dev', preview);
  const run = (): Promise<unknown> =>
    runtime.runInPulumiStack(() => {
      runtime.registerStackTransformation(({ type, name, opts }) => {
        const parent = opts.parent as unknown as { readonly __pulumiType: string } | undefined;
        declared.push({
          type,
          name,
          parent: parent?.__pulumiType ?? null,
          isRetained: opts.retainOnDelete === true,
          adopts: (opts as CustomResourceOptions).import ?? null,
          ignored: opts.ignoreChanges ?? [],
          isDeletedFirst: (opts as CustomResourceOptions).deleteBeforeReplace === true,
        });
        return undefined;
      });
      return program();
    });
  const outputs = await withoutStacks(async () => {
    const declaredOutputs = await run();
    // Waits for all pending registrations.
    await runtime.disconnect();
    return declaredOutputs;
  });
  return {
    resources: declared.map((one) => ({ ...one, ...answers.get(`${one.type} ${one.name}`)! })),
    outputs: preview ? {} : await new Promise((resolve) => output(outputs ?? {}).apply(resolve)),
  };
}

/** Disables stack traces. The SDK records one for every promise, which would take three quarters of the time. */
async function withoutStacks<T>(run: () => Promise<T>): Promise<T> {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  try {
    return await run();
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
}

/**
 * Returns a delay in turns of the event loop. It differs between kinds, so that waiting for one does not also cover the
 * next.
 */
function slowness({ type, inputs }: MockResourceArgs): number {
  if (type === 'gcp:test:Grant') return 30_000;
  if ((inputs as { readonly role?: string }).role === 'roles/run.developer') return 5000;
  const kinds = [/:Account$/, /IAMMember$/i, /:Firewall$/, /:SecretVersion$/];
  return [0, 20, 100, 300, 1200][kinds.findIndex((kind) => kind.test(type)) + 1]!;
}

function computed({ type, name, inputs }: MockResourceArgs): object {
  const given = inputs as Readonly<Record<string, string | undefined>>;
  switch (type) {
    case 'gcp:serviceaccount/account:Account': {
      const email = `${given.accountId!}@my-project.iam.gserviceaccount.com`;
      return { email, member: `serviceAccount:${email}`, name: `projects/my-project/serviceAccounts/${email}` };
    }
    case 'gcp:compute/address:Address':
      return { address: given.address ?? `${given.addressType!.toLowerCase()} address of ${name}` };
    case 'gcp:storage/bucket:Bucket':
      return { name: given.name ?? `${name}-1a2b3c4` };
    case 'gcp:storage/bucketObject:BucketObject':
      return { generation: 1_700_000_000_000_000 };
    case 'gcp:secretmanager/secretVersion:SecretVersion':
      return { createTime: '2026-01-01T00:00:00Z' };
    case 'tls:index/privateKey:PrivateKey':
      return { privateKeyPem: `private key of ${name}` };
    case 'tls:index/selfSignedCert:SelfSignedCert':
    case 'tls:index/locallySignedCert:LocallySignedCert':
      return { certPem: `certificate of ${name}` };
    case 'tls:index/certRequest:CertRequest':
      return { certRequestPem: `request of ${name}` };
    default:
      return { selfLink: `link of ${name}` };
  }
}
