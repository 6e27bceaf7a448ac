import type { ASTNode, Environment, ParseError } from '@marcbachmann/cel-js';
import { clip, clipWord } from '../../../lib/text/clip.ts';
import { nearest } from '../../../lib/text/nearest.ts';
import { withDetail } from '../../../lib/text/with-detail.ts';
import { functionNames, namesIn, replaceTokens, tokensOf, typeNames } from '../expression-text.ts';
import { compileRegex } from '../values/regex.ts';
import { planLimits } from '../../plan/limits.ts';
import { isSecretName } from '../template.ts';
import { type Binding, fieldTypes } from './subject.ts';
import { fakeKinds } from './fake.ts';
import { extensions } from './functions.ts';
import { methodNames } from './overloads.ts';
import { environment, literalText, usesOf, variableOf, type Call, type Reference, type Uses } from './parse-tree.ts';
import { bytesMethods } from './text.ts';

/** The place in a plan where an expression is used. */
export interface Place {
  readonly binding?: Binding | undefined;
  /** The type that the result must have. Absent in a template, which accepts any type. */
  readonly result?: keyof typeof results;
  /** Returns the type of a variable if it is known before the run, and otherwise null. */
  readonly typeOf: (name: string) => 'string' | 'int' | 'map<string, string>' | null;
}

const numeric = { types: /^(?:u?int|double|string|null)/, example: 'response.json.total', remedy: 'must be a number' };

/** The types that each kind of place accepts, and the words for its problems. */
const results = {
  bool: {
    types: /^bool/,
    example: 'size(ids) > 0 && state == "done"',
    remedy: 'must be true or false; write a comparison',
  },
  list: { types: /^list/, example: 'ids or [1, 2, 3]', remedy: 'must be a list; extract one with "pick: all"' },
  pause: {
    types: /^(?:u?int|double|string|google.protobuf.Duration)/,
    example: '${wait} or ${randomInt(1, 5)}',
    remedy: 'must be a number of seconds, or a duration such as "500ms"',
  },
  amount: {
    types: /^(?:u?int|double|string)/,
    example: '${wait}ms',
    remedy: 'must be a number, because a unit follows it',
  },
  share: {
    types: /^(?:bool|null)/,
    example: 'response.status == 200',
    remedy: 'must be true or false for a share; write a comparison',
  },
  count: { ...numeric, types: /^(?:u?int|double|string|bool|null)/ },
  time: {
    ...numeric,
    types: /^(?:u?int|double|string|null|google.protobuf.Duration)/,
    remedy: 'must be milliseconds or a duration',
  },
  value: numeric,
  gauge: numeric,
} as const;

interface ExpressionProblem {
  /** The position in the expression. */
  readonly at: number;
  readonly message: string;
}

export interface CheckedExpression {
  readonly problems: readonly ExpressionProblem[];
  /** The variables that the expression reads, or only tests for being set. The caller checks that they exist. */
  readonly variables: readonly {
    readonly name: string;
    /** The literal key that directly follows the name, as in `account.name`. */
    readonly key?: string;
    readonly at: number;
    readonly isTest: boolean;
  }[];
}

const maxLoops = 5;
const maxLoopDepth = 2;

/** Checks the syntax, the functions, the types and the limits of an expression. No message quotes a string literal. */
export function checkExpression(source: string, place: Place): CheckedExpression {
  const refused = (at: number, message: string): CheckedExpression => ({ problems: [{ at, message }], variables: [] });
  if (source.length > planLimits.expressionLength)
    return refused(
      0,
      `is longer than ${planLimits.expressionLength} characters; compute parts of it in a step with "set"`,
    );
  const tokens = tokensOf(source);
  const [opening, comment] = ['${', '//'].map((sign) => tokens.find(({ text }) => text === sign));
  if (opening) return refused(opening.at, 'is already an expression; write variables without ${}');
  if (comment) return refused(comment.at, 'has a comment; write it in YAML, after #, and put a URL in quotes');
  let root: ASTNode;
  try {
    root = environment().parse(source).ast;
  } catch (error) {
    const { summary = 'too complex', range } = error as Partial<ParseError>;
    return refused(
      range?.start ?? 0,
      `is not a valid expression (${clip(summary, 80)}); ${syntaxRemedy(source, place)}`,
    );
  }
  const uses = usesOf(root);
  const isType = ({ name }: Reference): boolean => typeNames.includes(name);
  const problems = [
    ...uses.references.flatMap((each) =>
      problemAt(each.node, isType(each) ? typeNameProblem(each, uses) : referenceProblem(each, place)),
    ),
    ...uses.calls.flatMap((each) => problemAt(each, callProblem(each))),
    ...problemAt(root, loopProblem(uses)),
  ];
  const ofVariables = uses.references.filter((each) => each.name !== place.binding && !isType(each));
  const variables = ofVariables.flatMap((each) => {
    const name = variableOf(each);
    const isTest = each.isTest && each.name === 'vars' && each.keys.length === 1;
    const key = each.name === 'vars' ? undefined : each.keys[0];
    return name === null || isSecretName(name)
      ? []
      : [{ name, ...(key !== undefined && { key }), at: each.node.start, isTest }];
  });
  if (problems.length > 0) return { problems, variables: [] };
  // The library builds each type's name as text. For a map whose keys are maps, the name multiplies in length with each
  // loop, so the type check is skipped.
  const hasHugeTypes = uses.loopDepths.length > 1 && uses.keys.some(({ op }) => op !== 'value');
  return { problems: hasHugeTypes ? [] : typeProblems(source, ofVariables, place), variables };
}

const problemAt = ({ start }: ASTNode, message: string | null): readonly ExpressionProblem[] =>
  message === null ? [] : [{ at: start, message }];

function syntaxRemedy(source: string, { result }: Place): string {
  const has = (...texts: string[]): boolean => tokensOf(source).some(({ text }) => texts.includes(text));
  if (has('=', '===', '!==')) return 'compare with == or !=';
  if (has('and', 'or', 'not')) return 'write &&, || and ! for and, or and not';
  if (result === undefined) return 'write, for example, ${name} or ${n + 1}, or $${ for a literal ${';
  return `write, for example, ${results[result].example}`;
}

function typeNameProblem({ name }: Reference, { calls }: Uses): string | null {
  const isMeant = !['cel', 'google', 'optional'].includes(name) && calls.some(({ args }) => args[0] === 'type');
  return isMeant ? null : `"${name}" is a reserved word; for a variable of this name, write vars.${name}`;
}

function referenceProblem(reference: Reference, { binding }: Place): string | null {
  const { name, keys } = reference;
  if (name === binding) {
    const fields = Object.keys(fieldTypes[binding]);
    const [field, header] = keys;
    if (header !== undefined && ['body', 'data', 'text'].includes(field!) && fields.includes(field!))
      return `${name}.${field!} is a text; for its JSON, write ${name}.json`;
    if (field === undefined || !fields.includes(field))
      return `${name} has ${field === undefined ? 'no value of its own' : `no field "${clipWord(field)}"`}; use ${fields.map((each) => `${name}.${each}`).join(', ')}`;
    const lacksName = field === 'headers' && header === undefined;
    return lacksName
      ? "takes only the literal name of a header; write, for example, response.headers['content-type']"
      : null;
  }
  const variable = variableOf(reference);
  const isValid =
    variable !== null && (name === 'env' || name === 'secret' ? isSecretName(variable) : !isSecretName(variable));
  return isValid ? null : `${name} takes only a literal name; write ${name}.NAME or ${name}['NAME']`;
}

function callProblem(call: Call): string | null {
  const [name] = call.args;
  const [known, others] = call.op === 'call' ? [functionNames, methodNames] : [methodNames, functionNames];
  if (!known.includes(name)) {
    if (others.includes(name)) return `write this as ${call.op === 'call' ? `value.${name}(...)` : `${name}(value)`}`;
    if (name === 'uuid') return 'uuid is a variable; write it without ()';
    const near = nearest(name, known);
    return `there is no function "${clipWord(name)}"; ${near === null ? 'docs/reference/expressions.md lists all' : `did you mean ${near}?`}`;
  }
  const text = literalText((call.op === 'call' ? call.args[1] : call.args[2])[0]);
  if (name === 'fake' && !Object.hasOwn(fakeKinds, text ?? ''))
    return `fake takes one of these in quotes: ${Object.keys(fakeKinds).join(', ')}`;
  // Durations are parsed with a RegExp, which could block for long on a large text from the target.
  if (name === 'duration' && (text === null || text.length > 40))
    return 'duration takes only a literal text; write, for example, duration("90m")';
  const regex = name === 'matches' && text !== null ? compileRegex(text) : null;
  return regex?.ok === false ? `the argument of matches ${regex.message}` : null;
}

function loopProblem({ loopDepths }: Uses): string | null {
  if (loopDepths.length <= maxLoops && Math.max(0, ...loopDepths) <= maxLoopDepth) return null;
  return `has more than ${maxLoops} loops such as map and filter, or more than ${maxLoopDepth} inside each other; compute parts of it in a step with "set"`;
}

const unused = (): null => null;
let declared: Environment | undefined;

/** Returns a CEL environment that knows the types of tutti's own functions and operators. */
function declarations(): Environment {
  if (declared !== undefined) return declared;
  declared = environment().clone();
  for (const signature of [...Object.keys({ ...extensions, ...bytesMethods }), 'list<int>.join(string): string'])
    declared.registerFunction(signature.replace('timestamp', 'google.protobuf.Timestamp'), unused);
  for (const operator of '+-*/')
    for (const signature of [`int ${operator} double: double`, `double ${operator} int: double`])
      declared.registerOperator(signature, unused);
  return declared;
}

function typeProblems(
  source: string,
  references: readonly Reference[],
  { binding, result, typeOf }: Place,
): readonly ExpressionProblem[] {
  const checker = declarations().clone();
  if (binding !== undefined) checker.registerVariable({ name: binding, schema: fieldTypes[binding] });
  for (const name of new Set(references.map((each) => each.name))) {
    const type = name === 'env' || name === 'secret' ? 'map<string, string>' : typeOf(name);
    if (type !== null && name !== 'vars' && !checker.hasVariable(name)) checker.registerVariable(name, type);
  }
  // The library refuses `ok ? 1 : null`, so where null is a result, it gets an untyped variable of the same length.
  const takesNull = result !== undefined && results[result].types.test('null');
  const { type = 'dyn', error } = checker.check(
    replaceTokens(source, ({ text }) => takesNull && text === 'null' && '_nil'),
  );
  // The library fails on the elements of an empty list, as in `[].all(e, e > 0)`. Those types are checked at run time.
  if (error !== undefined && !Reflect.has(error, 'summary')) return [];
  if (error !== undefined) {
    const isText = (name: string): boolean => isSecretName(name) || typeOf(name) === 'string';
    const textIn = (part: string): string | undefined => namesIn(part, { has: isText }).variables.find(isText);
    const culprit = textIn(source.slice(error.range?.start, error.range?.end)) ?? textIn(source);
    const remedy =
      error.code === 'invalid_macro_argument'
        ? "write, for example, has(vars.id), has(response.json.id) or 'shop-token' in vars"
        : culprit !== undefined
          ? conversionOf(culprit, error.summary)
          : 'check the arguments, or convert a value with int(), double(), string() or hex()';
    return [
      {
        at: error.range?.start ?? 0,
        message: `${withDetail('the types do not match', clip(error.summary, 120))}; ${remedy}`,
      },
    ];
  }
  if (result === undefined || type === 'dyn' || results[result].types.test(type)) return [];
  return [{ at: 0, message: `has the type ${type}, but ${results[result].remedy}` }];
}

const conversionOf = (name: string, mismatch: string): string =>
  /\bbool\b|!string/.test(mismatch)
    ? `${name} is text, and bool(${name}) turns it into true or false`
    : `${name} is text, and int(${name}) is its number, or double(${name}) if it has decimals`;
