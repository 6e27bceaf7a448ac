import type * as Acorn from 'acorn';
import type * as Sucrase from 'sucrase';
import { requirePackage } from '../../../lib/process/require-package.ts';
import { clip } from '../../../lib/text/clip.ts';
import { LineIndex } from '../yaml/line-index.ts';

/** Lines and columns start at 1. */
export interface Position {
  readonly line: number;
  readonly column: number;
}

export interface Import extends Position {
  readonly specifier: string;
  /** The exports that the other module must have. */
  readonly names: readonly string[];
  readonly kind: 'static' | 'dynamic' | 'exportAll';
}

export interface ParsedModule {
  /** An ES module in JavaScript, with the same lines as the file. */
  readonly source: string;
  readonly imports: readonly Import[];
  readonly exports: readonly string[];
}

export type SyntaxProblem = Position & { readonly message: string };

/** Strips the types of a module and lists its imports and exports, without running any of it. Never throws. */
export function parseModule(path: string, text: string): ParsedModule | SyntaxProblem {
  try {
    if (!path.endsWith('.json')) return outlineOf(/\.m?ts$/.test(path) ? withoutTypes(text) : text);
    JSON.parse(text);
    return { source: `export default JSON.parse(${JSON.stringify(text)});`, imports: [], exports: ['default'] };
  } catch (thrown) {
    const { message, loc } = thrown as Error & { loc?: Position };
    // The messages of JSON.parse quote the text, which may hold secrets.
    if (path.endsWith('.json')) {
      const offset = Number(/at position (\d+)/.exec(message)?.[1] ?? 0);
      return { ...new LineIndex(text).positionOf(offset), message: 'the file is not valid JSON' };
    }
    const { line = 1, column = 1 } = loc ?? {};
    // Only acorn sets `raisedAt`, and its columns start at 0.
    const position = { line, column: 'raisedAt' in (thrown as Error) ? column + 1 : column };
    return { ...position, message: `syntax error: ${clip(message.replace(/ \(\d+:\d+\)$/, ''), 200)}` };
  }
}

function withoutTypes(text: string): string {
  const { transform } = requirePackage('sucrase') as typeof Sucrase;
  return transform(text, { transforms: ['typescript'], disableESTransforms: true }).code;
}

function outlineOf(source: string): ParsedModule {
  const { parse, tokTypes } = requirePackage('acorn') as typeof Acorn;
  const lines = new LineIndex(source);
  const imports: Import[] = [];
  const add = (text: { start: number; value?: unknown }, kind: Import['kind'], names: readonly string[]): number =>
    imports.push({ ...lines.positionOf(text.start), specifier: String(text.value), kind, names });
  // Tokens show each `import('./file')`, so the tree need not be walked.
  const wanted = [tokTypes['_import'], tokTypes.parenL, tokTypes.string, tokTypes.parenR];
  const matched: Acorn.Token[] = [];
  const onToken = (token: Acorn.Token): void => {
    if (token.type !== wanted[matched.length]) matched.length = 0;
    else if (matched.push(token) === wanted.length) add(matched.splice(0)[2]!, 'dynamic', []);
  };
  const exports = parse(source, { ecmaVersion: 2025, sourceType: 'module', onToken }).body.flatMap((node) => {
    if (node.type === 'ImportDeclaration') add(node.source, 'static', node.specifiers.flatMap(importedName));
    if (node.type === 'ExportDefaultDeclaration') return 'default';
    if (node.type === 'ExportAllDeclaration') {
      add(node.source, node.exported ? 'static' : 'exportAll', []);
      return node.exported ? nameOf(node.exported) : [];
    }
    if (node.type !== 'ExportNamedDeclaration') return [];
    const { declaration, specifiers } = node;
    if (node.source)
      add(
        node.source,
        'static',
        specifiers.map(({ local }) => nameOf(local)),
      );
    if (declaration?.type === 'VariableDeclaration') return declaration.declarations.flatMap(({ id }) => boundBy(id));
    return declaration?.id.name ?? specifiers.map(({ exported }) => nameOf(exported));
  });
  return { source, imports, exports };
}

const nameOf = (node: Acorn.Identifier | Acorn.Literal): string => ('name' in node ? node.name : String(node.value));

function importedName(specifier: Acorn.ImportDeclaration['specifiers'][number]): readonly string[] {
  if (specifier.type === 'ImportNamespaceSpecifier') return [];
  return [specifier.type === 'ImportSpecifier' ? nameOf(specifier.imported) : 'default'];
}

function boundBy(pattern: Acorn.Pattern | Acorn.AssignmentProperty | null): readonly string[] {
  if (pattern?.type === 'ObjectPattern') return pattern.properties.flatMap(boundBy);
  if (pattern?.type === 'ArrayPattern') return pattern.elements.flatMap(boundBy);
  if (pattern?.type === 'Property') return boundBy(pattern.value);
  if (pattern?.type === 'AssignmentPattern') return boundBy(pattern.left);
  if (pattern?.type === 'RestElement') return boundBy(pattern.argument);
  return pattern?.type === 'Identifier' ? [pattern.name] : [];
}
