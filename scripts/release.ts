import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Command } from 'commander';
import { changesForVersion } from './lib/versions.ts';

const program = new Command('scripts/release')
  .description('Set the version, and pack both packages into release/VERSION. Commits, pushes and publishes nothing.')
  .argument('<version>', 'such as 1.2.3; CHANGELOG.md must begin with its section')
  .option('--no-pack', 'only set the version')
  .action((version: string, options: { readonly pack: boolean }) => {
    check(version);
    for (const [file, text] of changesForVersion(version)) {
      writeFileSync(file, text);
      process.stdout.write(`Set the version in ${file}\n`);
    }
    if (options.pack) pack(version);
  });
program.parse();

function check(version: string): void {
  if (!/^(?:(?:0|[1-9]\d*)\.){2}(?:0|[1-9]\d*)$/.test(version))
    program.error(`"${version}" is not a version; give three numbers, such as 1.2.3`);
  const [, newest = ''] = readFileSync('CHANGELOG.md', 'utf8').split(/^## /m);
  const [heading, ...notes] = newest.trim().split('\n');
  if (heading !== version || notes.length === 0)
    program.error(`CHANGELOG.md does not begin with this release; describe it in a first section "## ${version}"`);
}

function pack(version: string): void {
  const folder = resolve('release', version);
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  const checksums = Object.entries({ tutti: [], 'tutti-cloud': ['--workspace', 'infra'] }).map(([name, args]) => {
    const { status, error } = spawnSync('npm', ['pack', ...args, '--pack-destination', folder], { stdio: 'inherit' });
    if (status !== 0) {
      // npm skips this script after a failure, which would leave infra/package.json changed.
      spawnSync('npm', ['run', 'postpack', '--if-present', ...args], { stdio: 'inherit' });
      program.error(`cannot pack ${name}: ${error?.message ?? 'see the output of npm above'}`);
    }
    const archive = `${name}-${version}.tgz`;
    const bytes = readFileSync(join(folder, archive));
    return `${createHash('sha256').update(bytes).digest('hex')}  ${archive}\n`;
  });
  writeFileSync(join(folder, 'SHA256SUMS'), checksums.join(''));
  process.stdout.write(`The packages and their checksums are in ${folder}\n`);
}
