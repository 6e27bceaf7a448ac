import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { operatorRoles } from '../../../infra/src/cloud/doctor/rights.ts';
import { stackSchema } from '../../../infra/src/config/schema.ts';

const read = (path: string): string => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');
const manifest = JSON.parse(read('infra/package.json')) as { readonly dependencies: Record<string, string> };

interface Locked {
  readonly version?: string;
  readonly resolved?: string;
  readonly hasInstallScript?: boolean;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
}
const locked = (JSON.parse(read('package-lock.json')) as { readonly packages: Readonly<Record<string, Locked>> })
  .packages;

/** Returns everything that npm installs for a workspace. */
function installedFor(workspace: string): ReadonlySet<string> {
  const found = new Set<string>();
  const visit = (at: string): void => {
    const { dependencies = {}, optionalDependencies = {} } = locked[at]!;
    for (const name of Object.keys({ ...dependencies, ...optionalDependencies })) {
      const place = [`${at}/node_modules/${name}`, `node_modules/${name}`].find((path) => path in locked);
      if (place === undefined || found.has(place)) continue;
      found.add(place);
      visit(place);
    }
  };
  visit(workspace);
  return found;
}

describe('the workspace of the Pulumi program', () => {
  it('is not installed with a node', () => {
    expect([...installedFor('node')].filter((name) => name.includes('@pulumi/'))).toEqual([]);
    expect(installedFor('node').size).toBeGreaterThan(50);
    expect([...installedFor('infra')]).toContain('node_modules/@pulumi/gcp');
  });

  it('pins its dependencies, and docs/dependencies.md lists them', () => {
    for (const [name, version] of Object.entries(manifest.dependencies)) {
      expect(version).toMatch(/^\d+\.\d+\.\d+$/);
      expect(read('docs/dependencies.md')).toContain(name);
    }
  });
});

describe('package-lock.json', () => {
  it('names no registry, so that it works with any', () => {
    const places = Object.entries(locked).flatMap(([path, { resolved }]) =>
      resolved === undefined ? [] : [[path, resolved]],
    );
    expect(Object.fromEntries(places)).toEqual({
      'node_modules/tutti-cloud': 'infra',
      'node_modules/tutti-node': 'node',
    });
  });

  it('has each dependency from one package.json, in the folder where all workspaces find it', () => {
    const names = ['.', 'node', 'infra'].flatMap((folder) => {
      const lists = JSON.parse(read(`${folder}/package.json`)) as Record<string, object | undefined>;
      return ['dependencies', 'devDependencies', 'optionalDependencies'].flatMap((key) =>
        Object.keys(lists[key] ?? {}),
      );
    });
    expect(names.filter((name, index) => names.indexOf(name) !== index)).toEqual([]);
    expect(Object.keys(locked).filter((path) => path.startsWith('node/'))).toEqual([]);
  });

  it('contains no package whose install script package.json does not forbid', () => {
    const scripted = Object.entries(locked).filter(([, { hasInstallScript }]) => hasInstallScript);
    const names = new Set(scripted.map(([path]) => path.split('node_modules/').at(-1)!));
    const { allowScripts } = JSON.parse(read('package.json')) as { allowScripts: object };
    expect(allowScripts).toEqual(Object.fromEntries([...names].map((name) => [name, false])));
  });
});

describe('docs/reference/google-cloud.md', () => {
  const page = read('docs/reference/google-cloud.md');

  it('starts with the warning that this has not run on Google Cloud', () => {
    expect(page.slice(0, page.indexOf('\n## '))).toContain('not been tried on Google Cloud');
  });

  it('has a row for every role that doctor checks', () => {
    for (const { role } of operatorRoles) expect(page).toMatch(new RegExp(`^\\| ${role.replaceAll('.', '\\.')} `, 'm'));
    expect(page.match(/^\| roles\//gm)).toHaveLength(operatorRoles.length);
  });

  it('has one row for every key of a stack', () => {
    const keys = Object.keys(stackSchema.shape).filter((key) => !['stack', 'project'].includes(key));
    const rows = [...page.matchAll(/^\| `tutti:([\w.]+)`/gm)].map(([, key]) => key!);
    expect(new Set(rows.map((key) => key.split('.')[0]))).toEqual(new Set(keys));
    expect(rows).toEqual([...new Set(rows)]);
    expect(page).toContain('| `gcp:project`');
  });
});
