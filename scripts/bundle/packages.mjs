// The packages whose code is in the bundle, and their licences.
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join, relative } from 'node:path';
import { repository, slashed } from './paths.mjs';

/** @typedef {{ name: string, folder: string }} Package */
/** @typedef {{ version: string, type?: string, license?: string, licenses?: { type: string }[], author?: string | { name: string } }} Manifest */

/**
 * Returns the package that a file in node_modules belongs to.
 * @param {string} file
 * @returns {Package}
 */
export function packageAt(file) {
  const [folder = '', name = ''] = /^.*node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(slashed(file)) ?? [];
  return { name, folder };
}

/**
 * Returns the packages that these files belong to, sorted by folder. Throws if one has another version than package-lock.json names.
 * @param {string[]} files
 * @returns {Package[]}
 */
export function packagesOf(files) {
  const folders = new Set(files.filter(isInPackage).map((file) => packageAt(file).folder));
  /** @type {{ packages: Record<string, { version?: string } | undefined> }} */
  const { packages } = JSON.parse(readFileSync(join(repository, 'package-lock.json'), 'utf8'));
  for (const folder of folders) {
    const path = slashed(relative(repository, folder));
    const [installed, locked = 'none'] = [manifestIn(folder).version, packages[path]?.version];
    if (installed !== locked)
      throw new Error(`version ${installed} of ${path} is installed, but package-lock.json has ${locked}`);
  }
  return [...folders].sort().map(packageAt);
}

/** @param {string} file */
const isInPackage = (file) => slashed(relative(repository, file)).includes('node_modules/');

/**
 * @param {string} folder
 * @returns {Manifest}
 */
const manifestIn = (folder) => JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));

/**
 * Returns whether the package of an import, such as "a/b.js", consists of ES modules.
 * @param {string} name
 */
export const isEsModule = (name) =>
  manifestIn(packageAt(join(repository, 'node_modules', name)).folder).type === 'module';

/**
 * Returns the licences and notices of packages as one text. Throws if a package states no licence.
 * @param {Package[]} packages
 */
export function licences(packages) {
  const sections = packages.map(({ name, folder }) => {
    const { version, licenses, license = licenses?.[0]?.type, author } = manifestIn(folder);
    const by = typeof author === 'object' ? author.name : author;
    const text =
      textsIn(folder, /^(licen[cs]e|notice|copying)/i).join('\n\n') ||
      /^#* *Licen[cs]e\s[^]*Copyright[^]*/m.exec(textsIn(folder, /^readme/i).join())?.[0] ||
      (license && `By ${by ?? 'its authors'}. The package names its licence, but does not contain the text.`);
    if (!text) throw new Error(`${name} states no licence`);
    return `===== ${name} ${version}${license === undefined ? '' : ` (${license})`} =====\n\n${text}\n`;
  });
  return [
    'This folder contains code of the following packages, under their own licences.\n',
    ...new Set(sections),
  ].join('\n');
}

/**
 * @param {string} folder
 * @param {RegExp} names
 */
const textsIn = (folder, names) =>
  readdirSync(folder)
    .filter((file) => names.test(file) && statSync(join(folder, file)).isFile())
    .sort()
    .map((file) => readFileSync(join(folder, file), 'utf8').trim());
