import type * as Protobuf from 'protobufjs';
import type * as ProtoJson from 'protobufjs/ext/protojson.js';
import { requirePackage } from '../../../lib/process/require-package.ts';
import { pack, unpack } from '../../../lib/packed.ts';
import type { INamespace, Root } from 'protobufjs';

let library: typeof Protobuf | undefined;
let jsonMapping: typeof ProtoJson | undefined;

/** Only plans with gRPC steps load protobufjs. */
export const protobuf = (): typeof Protobuf =>
  (library ??= withStrictBase64(withQuickAdd(requirePackage('protobufjs') as typeof Protobuf)));
export const protoJson = (): typeof ProtoJson =>
  (jsonMapping ??= requirePackage('protobufjs/ext/protojson.js') as typeof ProtoJson);

/**
 * Patches the library to keep its index of a message's fields. It would rebuild the index for each field that it adds,
 * which takes quadratic time.
 */
function withQuickAdd(loaded: typeof Protobuf): typeof Protobuf {
  const { prototype } = loaded.Type;
  const add = Reflect.get(prototype, 'add');
  prototype.add = function (this: Protobuf.Type, object): Protobuf.Type {
    const byId = this.fieldsById;
    add.call(this, object);
    if (object instanceof loaded.Field && this.fields[object.name] === object) {
      byId[object.id] = object;
      Reflect.set(this, '_fieldsById', byId);
    }
    return this;
  };
  return loaded;
}

/**
 * Patches the library to refuse base64 that goes on after its padding. It would stop reading there, and send the rest of
 * a buffer that it has not filled, which holds earlier data of this process.
 */
function withStrictBase64(loaded: typeof Protobuf): typeof Protobuf {
  const { base64 } = loaded.util;
  const { decode } = base64;
  base64.decode = (text, buffer, offset) => {
    const length = decode(text, buffer, offset);
    if (length < base64.length(text)) throw new Error('invalid encoding');
    return length;
  };
  return loaded;
}

/** Converts the definitions of a .proto file and its imports to the text that is sent with the plan. */
export const packDefinitions = (root: Protobuf.Root): string => pack(Buffer.from(JSON.stringify(root.toJSON())));

/** An empty text, which reflection has not replaced, defines nothing. */
export function unpackDefinitions(packed: string): Protobuf.Root {
  if (packed === '') return new (protobuf().Root)();
  const root = protobuf().Root.fromJSON(JSON.parse(unpack(packed).toString()) as Protobuf.INamespace);
  storeFullNames(root);
  return root;
}

/** The library would build a full name anew several times for each message that it converts. */
function storeFullNames(namespace: Protobuf.NamespaceBase): void {
  const { Namespace, Type } = protobuf();
  for (const each of [...namespace.nestedArray, ...(namespace instanceof Type ? namespace.fieldsArray : [])]) {
    Object.defineProperty(each, 'fullName', { value: `${namespace.fullName}.${each.name}` });
    if (each instanceof Namespace) storeFullNames(each);
  }
}

/** Returns the name with the package, as .proto files write it. */
export const nameOf = ({ fullName }: Protobuf.ReflectionObject): string => fullName.slice(1);

/** Returns all methods by their names in plans, such as `shop.Catalog/Get`. */
export function methodsOf(namespace: Protobuf.NamespaceBase): ReadonlyMap<string, Protobuf.Method> {
  const { Namespace, Service } = protobuf();
  return new Map(
    namespace.nestedArray.flatMap((each): (readonly [string, Protobuf.Method])[] => {
      if (each instanceof Service) return each.methodsArray.map((method) => [`${nameOf(each)}/${method.name}`, method]);
      return each instanceof Namespace ? [...methodsOf(each)] : [];
    }),
  );
}

/** The well-known files that protobufjs has, but does not load by itself. */
const separateFiles: Readonly<Record<string, () => unknown>> = {
  'google/protobuf/api.proto': () => requirePackage('protobufjs/google/protobuf/api.json'),
  'google/protobuf/type.proto': () => requirePackage('protobufjs/google/protobuf/type.json'),
  'google/protobuf/source_context.proto': () => requirePackage('protobufjs/google/protobuf/source_context.json'),
};

/** Adds the well-known types that messages commonly hold, unless the root already has them. */
export function addCommonTypes(root: Root): void {
  for (const name of ['any', 'duration', 'empty', 'field_mask', 'struct', 'timestamp', 'wrappers'])
    addWellKnown(root, `google/protobuf/${name}.proto`);
}

export function addWellKnown(root: Root, file: string): void {
  const json = (separateFiles[file]?.() as INamespace | undefined) ?? protobuf().common.get(file);
  const types = (json?.nested?.['google'] as INamespace | undefined)?.nested?.['protobuf'] as INamespace | undefined;
  const namespace = root.define('google.protobuf');
  for (const [name, type] of Object.entries(types?.nested ?? {}))
    if (namespace.get(name) === null) namespace.addJSON({ [name]: type });
}
