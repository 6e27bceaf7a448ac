import type { NamespaceBase, Root } from 'protobufjs';
import type * as Descriptors from 'protobufjs/ext/descriptor.js';
import { requirePackage } from '../../../lib/process/require-package.ts';
import { addCommonTypes, packDefinitions, protobuf } from './protobuf.ts';

/** Loading this part of the library also adds `fromDescriptor` and `toDescriptor` to its classes. */
const descriptors = (): typeof Descriptors => requirePackage('protobufjs/ext/descriptor.js') as typeof Descriptors;

/** A compiled .proto file, as a server sends it. */
export type FileDescriptor = Omit<Descriptors.IFileDescriptorProto, 'dependency'> & {
  readonly name: string;
  readonly dependency: string[];
};

/** Throws if the bytes are not a FileDescriptorProto. */
export const decodeFile = (bytes: Uint8Array): FileDescriptor =>
  descriptors().FileDescriptorProto.decode(bytes) as unknown as FileDescriptor;

/** Lists the methods of a file by their names in plans. */
export const methodsIn = ({ package: scope = '', service = [] }: FileDescriptor): readonly string[] =>
  service.flatMap(({ name = '', method = [] }) => method.map((each) => `${scope && `${scope}.`}${name}/${each.name!}`));

/** Converts files to packed definitions, like those of a .proto file. Throws if a type is missing or invalid. */
export function packFiles(files: readonly FileDescriptor[]): string {
  descriptors();
  // A server may lack the well-known types, and an Any may hold one that no file imports.
  const builtIn = new (protobuf().Root)();
  addCommonTypes(builtIn);
  builtIn.resolveAll();
  const file = [...builtIn.toDescriptor('proto3').file, ...files.map((each) => neededPartOf(each, builtIn))];
  const root = protobuf().Root.fromDescriptor({ file }, { keepCase: true });
  restoreSnakeCase(root);
  // The library converts a Value to JSON only with the names of fields in its own definition, which a descriptor loses.
  root.define('google.protobuf').remove(root.lookupType('.google.protobuf.Value'));
  addCommonTypes(root);
  return packDefinitions(root);
}

/** A Node.js server reflects `page_size` as `pageSize`, although its users know the name in the .proto file. */
function restoreSnakeCase(namespace: NamespaceBase): void {
  const { Namespace, Type } = protobuf();
  for (const each of namespace.nestedArray) if (each instanceof Namespace) restoreSnakeCase(each);
  if (!(namespace instanceof Type)) return;
  const taken = new Set(namespace.fieldsArray.flatMap(({ name, jsonName }) => [name, jsonName]));
  for (const field of namespace.fieldsArray) {
    const protoName = field.name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
    const isCamelCase = /^[a-z][a-zA-Z\d]*$/.test(field.name) && field.jsonName === field.name;
    if (isCamelCase && !taken.has(protoName)) Object.assign(field, { protoName });
  }
}

/** Leaves out the built-in types, and the definitions of options, whose imports servers often lack. */
function neededPartOf(file: FileDescriptor, builtIn: Root): FileDescriptor {
  const isOwn = ({ name = '' }: { readonly name?: string }): boolean =>
    file.package !== 'google.protobuf' || builtIn.lookup(`.google.protobuf.${name}`) === null;
  const { messageType = [], enumType = [], extension = [] } = file;
  return {
    ...file,
    messageType: messageType.filter(isOwn),
    enumType: enumType.filter(isOwn),
    extension: extension.filter(({ extendee = '' }) => !/^\.?google\.protobuf\./.test(extendee)),
  };
}
