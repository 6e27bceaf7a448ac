import { cpSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import manifest from '../../package.json' with { type: 'json' };

const clone = join(import.meta.dirname, '../..');
const launcher = 'node/bin/tutti';

/**
 * The command that the tests start. Under scripts/test it runs the bundle, as an installed package does, which starts in
 * half the time. Vitest alone runs the source.
 */
export const tuttiPath: string = join(process.env.TUTTI_TEST_PACKAGE ?? clone, launcher);

/** Copies the package's files into a folder, and returns the command that adds the bundle. */
export function layOutPackage(folder: string): readonly string[] {
  const paths = manifest.files.filter((path) => !path.startsWith('!') && path !== 'node/dist');
  for (const path of ['package.json', 'LICENSE', ...paths])
    cpSync(join(clone, path), join(folder, path), {
      recursive: true,
      filter: (from) => !/examples.*node_modules/.test(from),
    });
  // Users install the drivers of other storages beside the package.
  symlinkSync(join(clone, 'node_modules'), join(folder, 'node_modules'));
  return [process.execPath, join(clone, 'scripts/bundle.mjs'), join(folder, 'node/dist')];
}
