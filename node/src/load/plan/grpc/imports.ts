import { normalized } from '../plan-files.ts';

/** Matches comments and strings as well, so that nothing in them is taken for an import. */
const tokens =
  /\/\/.*|\/\*[^]*?(?:\*\/|$)|\bimport\s*(?:(?:public|weak|option)\s*)?["']([^"'\n]+\.proto)["']|"[^"\n]*"/g;

/** Lists the imports of a .proto file without parsing it, so that collecting files needs no library. */
export function importsOf(source: string): readonly string[] {
  return [...source.matchAll(tokens)].flatMap(([, name]) => name ?? []);
}

/** The well-known types are part of tutti. */
export const isWellKnown = (name: string): boolean => /^google\/protobuf\/\w+\.proto$/.test(name);

/**
 * Lists the paths at which an imported file is looked for, in order: below `importPaths`, the folder of the importing
 * file, and each folder above that up to the plan's folder.
 */
export function pathsOfImport(name: string, importer: string, importPaths: readonly string[]): readonly string[] {
  const parts = normalized(importer).split('/');
  const above = parts.map((_, at) => parts.slice(0, -at - 1).join('/'));
  return [
    ...new Set([...importPaths, ...above].map((folder) => normalized(folder === '' ? name : `${folder}/${name}`))),
  ];
}
