import { createHash } from 'node:crypto';
import { getProject, getStack, type Resource, runtime } from '@pulumi/pulumi';
import { checkStackConfig, keyOf, StackConfigError } from './config/parse.ts';
import { type StackConfig, stackSchema } from './config/schema.ts';
import { isUnknown } from './config/unknown.ts';

type Path = readonly PropertyKey[];

/** Arguments whose outputs have been awaited. */
export interface ResolvedInputs {
  /** Plain values, with `unknownText` for each that a preview does not know. */
  readonly values: Readonly<Record<string, unknown>>;
  readonly secrets: readonly Path[];
  readonly unknowns: readonly Path[];
  /** The resources that the values come from. */
  readonly sources: Resource[];
}

/** Waits for all inputs. Unlike `apply`, this also continues in a preview that does not know some of them. */
export async function resolveInputs(args: object): Promise<ResolvedInputs> {
  const sources = new Set<Resource>();
  const secrets: Path[] = [];
  const unknowns: Path[] = [];
  const plain = (value: unknown, path: Path): unknown => {
    if (isUnknown(value)) unknowns.push(path);
    if (typeof value !== 'object' || value === null) return value;
    if (runtime.isRpcSecret(value)) {
      secrets.push(path);
      return plain(runtime.unwrapRpcSecret(value), path);
    }
    if (Array.isArray(value)) return value.map((item, index) => plain(item, [...path, index]));
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, plain(item, [...path, key])]));
  };
  const values = plain(await runtime.serializeProperty('LoadTest', args, sources), []) as ResolvedInputs['values'];
  return { values, secrets, unknowns, sources: [...sources] };
}

/**
 * Checks the arguments of a component like the keys of a stack. If the resources depend on a value that is still
 * unknown, such as a region, returns its key instead. Throws StackConfigError, which never shows a secret.
 */
export function configOf(
  { values, secrets, unknowns }: ResolvedInputs,
  project: unknown,
  stack: string,
): StackConfig | { readonly unknownKey: string } {
  const problems = [
    ...secrets.filter(([key]) => key !== 'secretValues').map(secretProblem),
    ...('project' in values ? ['project: unknown key; set gcp:project, or pass a provider with a project'] : []),
    ...('stack' in values ? ['stack: unknown key; to choose the names of the resources, set name'] : []),
    ...(project === undefined
      ? ['the provider has no project; give it one, or set gcp:project for the default provider']
      : []),
  ];
  if (problems.length > 0) throw new StackConfigError(problems);
  if (isUnknown(project)) return { unknownKey: 'the project' };
  const input = { ...values, project, stack };
  const refused = (stackSchema.safeParse(input).error?.issues ?? []).map(({ path }) => keyOf(path));
  const unknownKey = unknowns.map(keyOf).find((key) => refused.includes(key));
  return unknownKey === undefined ? checkStackConfig(input) : { unknownKey };
}

const secretProblem = (path: Path): string =>
  path[0] === 'variables'
    ? `${keyOf(path)}: is a secret, but variables are written into the plan in the bucket; move it to tutti:secretValues, and read it as \${secret.NAME}`
    : `${keyOf(path)}: is a secret, but only tutti:secretValues are kept secret; pass a value that others may read`;

/** Returns a name such as "checkout-3fa1". Its digest lets several programs and stacks share a project of Google. */
export function defaultName(component: string): string {
  const digest = createHash('sha256').update([getProject(), getStack(), component].join('\0')).digest('hex');
  const words = component
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, '-')
    .replace(/^[^a-z]+/, '');
  return `${words.slice(0, 11).replace(/-$/, '') || 'test'}-${digest.slice(0, 4)}`;
}

/** Rewrites a message about the keys of a stack for a user who passes them as arguments. */
export const inTermsOfArguments = (message: string): string =>
  message
    .replace('the configuration of this stack has', 'its arguments have')
    .replace(/stack: the name (must .*); run `pulumi stack rename NAME`/, 'name: $1')
    .replace(/, or give tutti cloud up --set '[^']*'/g, '')
    .replace(/run `pulumi config set (?:--path )?'?(tutti:[^\s']+)'? ([^`]+)`/g, 'set $1 to $2')
    .replace(/run `pulumi config rm (?:--path )?(tutti:[^`]+)`/g, 'remove $1')
    .replace(/create the stack with --secret (\S+)=FILE \(tutti:secrets\)/g, 'add $1 to secretValues')
    .replace(/create the stack with --\w+ (\S+) \((tutti:\w+)\)/g, 'add $1 to $2')
    .replace(/(?<=^|[\s(])tutti:(?=[a-z])/g, '');
