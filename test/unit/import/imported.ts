import { parse } from 'yaml';
import type { ImportOptions } from '../../../node/src/import/reader.ts';
import { type Imported, openImport } from '../../../node/src/import/import-plan.ts';

type Mapping = Record<string, unknown>;

interface Result extends Imported {
  readonly config: Mapping;
  readonly variables?: Mapping;
  readonly steps: readonly Mapping[];
  readonly leftOut: readonly string[];
  readonly untranslated: readonly string[];
}

/** Imports a text, or a value as JSON, and also returns the plan as data. */
export async function imported(file: string | object, options?: ImportOptions): Promise<Result> {
  const result = (await openImport(typeof file === 'string' ? file : JSON.stringify(file), options))();
  const data = parse(result.plan) as { config: Mapping; scenarios: { steps: Mapping[] }[] };
  const { leftOut, untranslated } = result.omissions;
  return {
    ...result,
    ...data,
    scenarios: result.scenarios,
    steps: data.scenarios.flatMap(({ steps }) => steps),
    leftOut: [...leftOut.values()].flat(),
    untranslated: [...untranslated.values()].flat(),
  };
}
