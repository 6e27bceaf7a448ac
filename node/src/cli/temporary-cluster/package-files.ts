import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { TuttiError } from '../../lib/errors.ts';
import type { ArchivedFile } from '../../lib/files/tar.ts';

const dist = 'node/dist';
/** The manual and the examples stay out: nodes do not need them, and a change of a page must not replace the nodes. */
const besideDist = ['package.json', 'LICENSE', 'node/bin', 'proto'];

/**
 * Returns the files that a node needs from the package tutti in `root`. A clone is bundled anew, since its source may
 * have changed after npm did so. Throws NOT_SET_UP if that fails, as it does if node_modules does not match
 * package-lock.json.
 */
export function packageFiles(root: string): readonly ArchivedFile[] {
  const others = (): readonly ArchivedFile[] => besideDist.flatMap((path) => filesAt(root, path));
  const bundler = join(root, 'scripts/bundle.mjs');
  if (!existsSync(bundler)) {
    if (existsSync(join(root, dist))) return [...others(), ...filesAt(root, dist)];
    throw new TuttiError(
      'NOT_SET_UP',
      'this copy of tutti has no bundle for the nodes; use the npm package or a clone',
    );
  }
  const folder = mkdtempSync(join(tmpdir(), 'tutti-package-'));
  try {
    const { status, stderr, error } = spawnSync(process.execPath, [bundler, join(folder, dist)], { encoding: 'utf8' });
    if (status !== 0)
      throw new TuttiError('NOT_SET_UP', `${error?.message ?? stderr.trim()}; run \`npm ci\` in the repository`);
    return [...others(), ...filesAt(folder, dist)];
  } finally {
    rmSync(folder, { recursive: true });
  }
}

function filesAt(root: string, path: string): readonly ArchivedFile[] {
  const location = join(root, path);
  if (statSync(location).isDirectory())
    return readdirSync(location).flatMap((name) => filesAt(root, `${path}/${name}`));
  if (path.endsWith('.d.ts')) return [];
  return [{ path, isExecutable: path.startsWith('node/bin/'), content: readFileSync(location) }];
}
