import { TuttiError } from '../../../lib/errors.ts';
import { visibleJson } from '../../../lib/escape/json.ts';
import { visibleText } from '../../../lib/escape/terminal.ts';
import type { ReportFormat, ShownPlan } from '../../../report/formats.ts';
import { renderAs } from '../../../report/render.ts';
import type { RunReport } from '../../../load/result/schema/report.ts';
import { fileTarget } from './file-target.ts';
import { type PlanOrigin, shownPlan } from './report-plan.ts';
import { type Target, TargetProblem } from './target.ts';

/** Google's libraries take most of a second to load, so only a gs:// name loads them. */
async function targetOf(name: string): Promise<Target> {
  return name.startsWith('gs://') ? (await import('./bucket-target.ts')).bucketTarget(name) : fileTarget(name);
}

/** Checks that a report can be written to each name. Rejects with SETTINGS_INVALID and a line for each problem. */
export function checkTargets(names: readonly string[]): Promise<void> {
  return forEachTarget(names, 'SETTINGS_INVALID', (target) => target.check());
}

export interface WriteOptions {
  readonly names: readonly string[];
  readonly plan: PlanOrigin | undefined;
  readonly say: (line: string) => void;
}

/** Writes the report to as many names as possible. Then rejects with OUTPUT_FAILED if any of them failed. */
export function writeReports(report: RunReport, { names, plan, say }: WriteOptions): Promise<void> {
  let asked: Promise<ShownPlan> | undefined;
  const textOf = async (format: ReportFormat): Promise<string> => {
    if (format === 'json') return `${visibleJson(JSON.stringify(report, null, 2))}\n`;
    if (format !== 'html' || plan === undefined) return renderAs(format, report);
    const shown = await (asked ??= shownPlan(plan, report.run.id));
    if ('missing' in shown) say(`the report does not include the plan: ${shown.missing}`);
    return renderAs(format, report, shown);
  };
  return forEachTarget(names, 'OUTPUT_FAILED', async (target, name) => {
    await target.write(await textOf(target.format));
    // The user who names report.pdf expects another format, so say that the file is JSON.
    const isSurprising = target.format === 'json' && !/\.json$|^\/dev\/(?!shm\/)/i.test(name);
    say(`result written to ${name}${isSurprising ? ' as JSON' : ''}`);
  });
}

/** Acts on every target, whatever happens to the others. Then rejects with `code`, and a line for each problem. */
export async function forEachTarget(
  names: readonly string[],
  code: 'SETTINGS_INVALID' | 'OUTPUT_FAILED',
  act: (target: Target, name: string) => Promise<void>,
): Promise<void> {
  const failures: unknown[] = [];
  for (const name of new Set(names)) {
    try {
      await act(await targetOf(name), name);
    } catch (thrown) {
      failures.push(thrown);
    }
  }
  const problems = failures.filter((each) => each instanceof TargetProblem);
  // A bug in one report format is thrown only now, so that the other files are still written.
  if (problems.length < failures.length) throw failures.find((each) => !(each instanceof TargetProblem));
  if (problems.length === 0) return;
  throw new TuttiError(code, problems.map(({ message }) => visibleText(message)).join('\n'), { cause: problems[0] });
}
