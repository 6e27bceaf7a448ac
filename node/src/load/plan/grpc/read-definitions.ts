import type { NamespaceBase, Root } from 'protobufjs';
import { clip } from '../../../lib/text/clip.ts';
import type { ParseResult } from '../../../lib/text/units.ts';
import { planLimits } from '../limits.ts';
import { visibleText } from '../../../lib/escape/terminal.ts';
import { textOfFile } from '../files/file-text.ts';
import { fileAt, normalized, type PlanFiles } from '../plan-files.ts';
import { importsOf, isWellKnown, pathsOfImport } from './imports.ts';
import { protobuf, addCommonTypes, addWellKnown } from '../../syntax/protobuf/protobuf.ts';

/**
 * Parses a .proto file of a plan and the files that it imports. A missing import is a problem only if a type is then
 * undefined, because many imports define nothing but options, such as google/api/annotations.proto.
 */
export function readDefinitions(entry: string, importPaths: readonly string[], files: PlanFiles): ParseResult<Root> {
  const root = new (protobuf().Root)();
  const exactPaths = new Set(Object.keys(files).map(normalized));
  const parsed = new Set<string>();
  const missing = new Set<string>();
  const pending = [entry];
  for (const path of pending) {
    const content = fileAt(files, path);
    if (typeof content !== 'string')
      return failed(
        `${path} is too large to travel with the plan, whose files can have ${planLimits.filesBytes / 1024 ** 2} MiB in total; remove unused definitions`,
      );
    // Two paths may lead to the same file.
    if (parsed.has(content)) continue;
    parsed.add(content);
    const source = textOfFile(Buffer.from(content, 'base64'));
    if (!source.ok) return failed(`${path} ${source.message}`);
    try {
      protobuf().parse(source.value, root, { keepCase: true });
      for (const name of importsOf(source.value)) {
        const paths = pathsOfImport(name, path, importPaths);
        const found = paths.find((each) => exactPaths.has(each)) ?? paths.find((each) => fileAt(files, each) !== null);
        if (isWellKnown(name)) addWellKnown(root, name);
        else if (found === undefined) missing.add(name);
        else pending.push(found);
      }
    } catch (error) {
      return failed(`${path} is not a valid .proto file: ${(error as Error).message}`);
    }
  }
  // Drop the unresolved extensions: they define options, or extend messages that no file defines.
  for (const extension of root.deferred.splice(0)) extension.parent!.remove(extension);
  try {
    root.resolveAll();
    if (missing.size > 0) checkScopes(root);
    // An Any may hold a well-known type that no file imports.
    if (root.lookup('.google.protobuf.Any') !== null) addCommonTypes(root);
    root.resolveAll();
    return { ok: true, value: root };
  } catch (error) {
    const remedy = `; these imports were not found: ${[...missing].join(', ')}; name their folder in importPaths`;
    return failed(`${entry} is incomplete: ${(error as Error).message}${missing.size === 0 ? '' : remedy}`);
  }
}

const failed = (message: string): ParseResult<Root> => ({ ok: false, message: visibleText(clip(message, 500)) });

/** Throws if a field's type is from the wrong scope: protobufjs replaces a missing type with any of that name. */
function checkScopes(namespace: NamespaceBase): void {
  const { Namespace, Type } = protobuf();
  for (const { type, resolvedType, fullName, declaringField } of namespace instanceof Type
    ? namespace.fieldsArray
    : []) {
    if (resolvedType === null || declaringField !== null || type.startsWith('.')) continue;
    const scope = resolvedType.fullName.slice(0, -type.length);
    if (!fullName.startsWith(scope)) throw new Error(`no such type '${type}' in ${namespace.fullName}`);
  }
  for (const each of namespace.nestedArray) if (each instanceof Namespace) checkScopes(each);
}
