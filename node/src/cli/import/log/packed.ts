import type { NamedFile } from '../../../import/log/named-file.ts';
import { refuse } from '../../../import/reader.ts';

const tar = /^.{257}ustar/s;

/** Each packer, the first bytes of its files, and the command that unpacks one. */
const packers: readonly (readonly [name: string, start: RegExp, command: string])[] = [
  ['xz', /^\xfd7zXZ\0/, 'xz -dk'],
  ['bzip2', /^BZh\d(?:1AY&SY|\x17rE8P)/, 'bzip2 -dk'],
  ['zstd', /^\x28\xb5\x2f\xfd/, 'zstd -d'],
  ['lz4', /^\x04\x22\x4d\x18/, 'lz4 -d'],
  ['zip', /^PK(?:\x03\x04|\x05\x06)/, 'unzip'],
  ['7-Zip', /^7z\xbc\xaf\x27\x1c/, '7z x'],
  ['tar', tar, 'tar -xf'],
];

/** tar keeps its files as they are, so the lines of a log in it can be read. */
export const isTar = (head: Buffer): boolean => tar.test(head.toString('latin1', 0, 512));

/** Throws PLAN_INVALID, with the command that unpacks it, if a file begins like an archive. */
export function refusePacked(head: Buffer, { argument }: NamedFile): void {
  const [packer, , command] = packers.find(([, start]) => start.test(head.toString('latin1', 0, 512))) ?? [];
  if (packer === undefined) return;
  throw refuse(`it is packed with ${packer}; unpack it, and import what it holds: ${command!} ${argument}`);
}
