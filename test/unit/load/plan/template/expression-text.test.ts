import type { ASTNode } from '@marcbachmann/cel-js';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { checkExpression } from '../../../../../node/src/load/syntax/expression/check.ts';
import { environment, usesOf, variableOf } from '../../../../../node/src/load/syntax/expression/parse-tree.ts';
import { renameInCel } from '../../../../../node/src/load/syntax/local-names.ts';
import {
  callsOf,
  functionNames,
  namesIn,
  responseFieldsIn,
  type Term,
  termsOf,
  tokensOf,
} from '../../../../../node/src/load/syntax/expression-text.ts';
import { scanTemplate } from '../../../../../node/src/load/syntax/template.ts';
import { maskExpression } from '../../../../../node/src/load/secrets/mask-expression.ts';
import { byDepth } from '../../../../support/depth.ts';

const runs = { numRuns: byDepth({ quick: 500, all: 3000, soak: 100_000 }) };
const oneOf = (...texts: string[]): fc.Arbitrary<string> => fc.constantFrom(...texts);
const space = oneOf('', '', '', ' ', '\n', '\t ');
/** Joins parts, with or without white space between them. */
const spaced = (...parts: (string | fc.Arbitrary<string>)[]): fc.Arbitrary<string> =>
  fc
    .tuple(...parts.flatMap((part) => [typeof part === 'string' ? fc.constant(part) : part, space]))
    .map((texts) => texts.join(''));
const wrapped = (inner: fc.Arbitrary<string>): fc.Arbitrary<string> =>
  fc.oneof(inner, inner, inner, spaced('(', inner, ')'), spaced('((', inner, '))'));

const quote = oneOf('"', "'", '"""', "'''");
const pieces = ['id', ' ', 'env.A', '//', '${', '}', '(', ')', '.map(n,', '\\\\', '\\"', "\\'", '"', "'", '\n', 'é'];
const string = fc
  .tuple(oneOf('', '', 'r', 'R', 'b', 'B'), quote, fc.array(oneOf(...pieces), { maxLength: 4 }))
  .map(([prefix, mark, content]) => {
    const fits = (piece: string): boolean => piece !== mark[0] && (piece !== '\n' || mark.length === 3);
    return prefix + mark + content.filter(fits).join('') + mark;
  });
const key = wrapped(
  fc
    .tuple(oneOf('id', 'name', 'shop-id', 'rid', 'r|id', '\\x69d', '\\u0069d', 'i\\144', '\\U00000069d'), quote)
    .map(([text, mark]) => (text === 'r|id' ? `r${mark}id${mark}` : mark + text + mark)),
);
const name = wrapped(oneOf('id', 'n', 'b', 'r', 'e5', 'index', 'size', 'map', 'account', 'response'));
const field = oneOf('id', 'name', 'vars', 'response', 'map', 'size');
const holder = wrapped(oneOf('vars', 'env', 'secret', 'account', 'response'));
const { expression } = fc.letrec<{ expression: string; receiver: string }>((tie) => ({
  receiver: fc.oneof({ maxDepth: 4 }, name, string, spaced('(', tie('expression'), ')')),
  expression: fc.oneof(
    { maxDepth: 4, depthSize: 'large' },
    fc.oneof(name, string, oneOf('1', '2.5', '1e5', '1.5E-3', '0xbe', '0XFu', '7u', 'true', 'null', '1in[1]')),
    fc.oneof(
      spaced(holder, '.', field),
      spaced(holder, '[', key, ']'),
      spaced('(', key, ' in ', wrapped(oneOf('vars')), ')'),
    ),
    spaced(tie('expression'), oneOf('+', '-', '/', '==', '!=', '<=', '&&', '||', ' in '), tie('expression')),
    spaced('(', tie('expression'), ')?(', tie('expression'), '):', tie('expression')),
    spaced(oneOf('size', 'parseJson', 'string'), '(', tie('expression'), ')'),
    spaced(tie('receiver'), '.', field, oneOf('', '()', '(id, n, 1, 2)')),
    spaced(tie('receiver'), '[0 + ', tie('expression'), ']'),
    spaced(
      tie('receiver'),
      '.',
      oneOf('all', 'exists', 'exists_one', 'filter', 'map'),
      '(',
      name,
      ',',
      tie('expression'),
      ')',
    ),
    spaced(tie('receiver'), '.map(', name, ',', tie('expression'), ',', tie('expression'), ')'),
    spaced('[', tie('expression'), ',{', tie('expression'), ':', tie('expression'), '}]'),
  ),
}));

/** Returns the library's tree, and skips the case if the library refuses it. */
function parse(source: string): ASTNode {
  let root: ASTNode | undefined;
  try {
    root = environment().parse(source).ast;
  } catch {
    fc.pre(false);
  }
  return root;
}

const nodesOf = (value: unknown): readonly ASTNode[] => {
  if (Array.isArray(value)) return value.flatMap(nodesOf);
  const node = value as ASTNode;
  if (typeof value !== 'object') return [];
  return [node, ...(node.op === 'value' ? [] : nodesOf(node.args))];
};
const isString = ({ op, args }: ASTNode): boolean =>
  op === 'value' && (typeof args === 'string' || args instanceof Uint8Array);
/** The library takes any call of `map` for a loop, and later refuses one with four arguments. */
const valid = expression.filter((source) => !/map\s*\(id, n, 1, 2\)/.test(source));

describe('the reader of expressions, against the CEL library', () => {
  it('finds the same variables, columns, calls and fields', () => {
    const columns = new Set(['account.name', 'account.size', 'account.shop-id']);
    fc.assert(
      fc.property(valid, (source) => {
        const { references, calls } = usesOf(parse(source));
        const named = references.map((each) => ({ ...each, key: /^[A-Za-z_][\w-]*$/.exec(each.keys[0] ?? '')?.[0] }));
        const found = namesIn(source, columns);
        expect(found.variables.toSorted()).toEqual(
          named
            .map((each) => (columns.has(`${each.name}.${each.key}`) ? `${each.name}.${each.key}` : variableOf(each)!))
            .toSorted(),
        );
        expect(found.calls.toSorted()).toEqual(
          calls.flatMap(({ op, args }) => (op === 'call' ? args[0] : [])).toSorted(),
        );
        expect(callsOf(functionNames, source)).toHaveLength(
          calls.filter(({ op, args }) => op === 'call' && functionNames.includes(args[0])).length,
        );
        expect(responseFieldsIn(source).toSorted()).toEqual(
          named.flatMap((each) => (each.name === 'response' ? (each.key ?? []) : [])).toSorted(),
        );
      }),
      runs,
    );
  });

  it('finds the same strings', () => {
    fc.assert(
      fc.property(valid, (source) => {
        const starts = nodesOf(parse(source)).flatMap((node) => (isString(node) ? node.pos : []));
        const found = tokensOf(source).flatMap(({ kind, at }) => (kind === 'string' ? at : []));
        expect(found).toEqual(starts.toSorted((a, b) => a - b));
      }),
      runs,
    );
  });

  it('renames a variable wherever the library reads it', () => {
    const variablesOf = (source: string): readonly unknown[] => usesOf(parse(source)).references.map(variableOf);
    const rename = (each: unknown): string => (each === 'id' || each === 'shop-id' ? `with1_${each}` : String(each));
    fc.assert(
      fc.property(valid, (source) => {
        fc.pre(source.length < 500);
        const expected = variablesOf(source).map(rename);
        expect(variablesOf(renameInCel(source, rename))).toEqual(expected);
      }),
      runs,
    );
  });

  it('refuses a comment where the library begins to skip one', () => {
    fc.assert(
      fc.property(valid, oneOf('', " it's", ' "id', ' }'), (code, comment) => {
        fc.pre(code.length < 500);
        parse(code);
        const { problems } = checkExpression(`${code} //${comment}\n+ 1`, { typeOf: () => null });
        expect(problems.map(({ at, message }) => [at, message.split(';')[0]])).toEqual([
          [code.length + 1, 'has a comment'],
        ]);
      }),
      runs,
    );
  });

  it('masks every string that is no key', () => {
    fc.assert(
      fc.property(valid, (source) => {
        parse(source);
        const nodes = nodesOf(parse(maskExpression(`[token, ${source}]`)));
        const keys = nodes.flatMap((node) => (node.op === '[]' ? node.args[1] : []));
        const shown = nodes.filter((node) => isString(node) && !keys.includes(node));
        expect(
          shown.map(({ args }) => Buffer.from(args as string).toString()).filter((text) => text !== '***'),
        ).toEqual([]);
      }),
      runs,
    );
  });
});

describe('the reader of expressions', () => {
  it('ends the scope of a variable with its loop', () => {
    expect(namesIn('ids.filter(id, id > 0).size() + id').variables).toEqual(['ids', 'id']);
    expect(namesIn('id.map(id, id)').variables).toEqual(['id']);
  });

  it('masks the only string of a list', () => {
    expect(maskExpression('token in ["s3cret"] && vars["token"] != ""')).toBe(
      'token in ["***"] && vars["token"] != "***"',
    );
  });

  it('groups tokens into terms', () => {
    const shown = ({ kind, text, inside }: Term): unknown[] => [`${kind} ${text}`, ...inside.map(shown)];
    expect(termsOf('(vars . on[0].a) in [0].map(n, size(n.b) + 1)').map(shown)).toEqual([
      ['name on[0].a'],
      ['name in'],
      ['sign [', ['number 0']],
      ['method map', ['local n'], ['sign ,'], ['call size', ['local n.b']], ['sign +'], ['number 1']],
    ]);
  });

  it('ends a raw string at any quote', () => {
    expect(scanTemplate("${r'\\'}'}").parts).toEqual([{ variable: "r'\\'" }, "'}"]);
  });
});
