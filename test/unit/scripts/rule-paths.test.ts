import { globSync } from 'node:fs';
import { resolve } from 'node:path';
import { expect, it } from 'vitest';
import lintRules from '../../../oxlint.config.ts';

// A rule for a folder that has moved matches nothing, and neither tool says so.

/** Returns a pattern for each alternative of `{a,b}` and `(a|b)`. */
function alternativesOf(pattern: string): readonly string[] {
  const [group, choices] = /[{(]([^{}()]*)[})]/.exec(pattern) ?? [];
  if (group === undefined) return [pattern];
  return choices!.split(/[,|]/).flatMap((choice) => alternativesOf(pattern.replace(group, choice)));
}

it('every path in the lint rules exists', () => {
  const globs = lintRules.overrides.flatMap(({ files }) => files.flatMap(alternativesOf));
  const paths = globs.filter((glob) => !glob.startsWith('*')).map((glob) => glob.replace(/\/\*\*.*/, ''));
  expect(paths).toContain('node/src/load/aggregate');
  expect(paths.filter((path) => globSync(path).length === 0)).toEqual([]);
});

it('every path in the import rules exists', async () => {
  const { default: importRules } = (await import(resolve('.dependency-cruiser.mjs'))) as {
    default: { forbidden: Record<'from' | 'to', Record<string, unknown>>[] };
  };
  const files = globSync('{node,infra}/src/**/*.ts');
  const patterns = importRules.forbidden
    .flatMap(({ from, to }) => [from, to].flatMap((side) => Object.values(side).flat()))
    .filter((value) => typeof value === 'string')
    .flatMap(alternativesOf)
    .filter((pattern) => /^\^(node|infra)\//.test(pattern))
    .map((pattern) => new RegExp(pattern));
  expect(patterns).toContainEqual(/^node\/src\/load\/aggregate\//);
  expect(patterns.filter((pattern) => !files.some((file) => pattern.test(file)))).toEqual([]);
});
