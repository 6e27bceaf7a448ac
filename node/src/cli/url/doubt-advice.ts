import type { RunReport } from '../../load/result/schema/report.ts';

/** A test without a plan has no place for the assertion that the report advises, so this says how to get one. */
export function adviseOnDoubt({ responseChanges }: RunReport): void {
  if (responseChanges === undefined) return;
  console.error(
    'a test needs a plan for that assertion: write one with "tutti init URL", which takes the same options',
  );
}
