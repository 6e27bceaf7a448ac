import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { packageFiles, tarOf } from '../../../node/src/for-infra/nodes.ts';
import { TuttiError } from '../../../node/src/lib/errors.ts';
import { replaceFile } from '../../../node/src/lib/files/replace-file.ts';
import { StackConfigError } from '../config/parse.ts';

/** An archive with everything that a node needs besides Node.js. */
export interface Bundle {
  /** The name of the object, which contains the digest of the archive. */
  readonly name: string;
  /** The path of the compressed archive on this machine. */
  readonly file: string;
}

/**
 * Packs the package of this checkout, without using the network. The name holds the SHA-256 of the archive before
 * compression, since the output of zlib differs between versions and processors: the same files get the same name on
 * every machine. Throws StackConfigError if node_modules does not match package-lock.json. In the package tutti-cloud,
 * returns the bundle that was made when it was packed.
 */
export function makeBundle(repository: string, folder = join(homedir(), '.cache', 'tutti', 'bundles')): Bundle {
  const packed = readdirSync(repository).find((name) => /^bundle-[0-9a-f]{64}\.tar\.gz$/.test(name));
  if (packed !== undefined) return { name: packed, file: join(repository, packed) };
  const archive = archiveOf(repository);
  const name = `bundle-${createHash('sha256').update(archive).digest('hex')}.tar.gz`;
  const file = join(folder, name);
  const compressed = gzipSync(archive);
  // Overwrites the field for the operating system with "unknown", so that it does not affect the file (RFC 1952).
  compressed[9] = 255;
  mkdirSync(folder, { recursive: true });
  replaceFile(file, compressed, 0o644, `${file}.${process.pid}`);
  return { name, file };
}

function archiveOf(repository: string): Buffer {
  try {
    return tarOf(packageFiles(repository));
  } catch (thrown) {
    throw thrown instanceof TuttiError ? new StackConfigError([`tutti:deploy: ${thrown.message}`]) : thrown;
  }
}
