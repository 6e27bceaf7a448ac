import { clip } from '../../../lib/text/clip.ts';
import { sentCount } from '../../measure/sent.ts';
import { withWrittenNames } from '../../syntax/local-names.ts';
import { listWarning, textValuesAt } from '../../plan/steps.ts';
import type { RunReport } from '../../result/schema/report.ts';
import { maskExpression } from '../../secrets/mask-expression.ts';
import type { ReportInput } from '../report-input.ts';
import { summaryOf } from '../report-summary.ts';
import type { Warning } from '../../plan/warning.ts';

/** Warns of lists that went into a URL, a header or a form, where a server sees only their JSON. */
export function textWarnings(_report: RunReport, input: ReportInput): readonly Warning[] {
  const plan = input.observedPlan;
  if (plan === undefined) return [];
  return summaryOf(input).whole.scenarios.flatMap(({ steps }, scenario) =>
    steps.flatMap(({ sent }, row) => {
      if (![...(sent?.counts.keys() ?? [])].some((name) => name.includes('AsText'))) return [];
      const step = plan.scenarios[scenario]!.steps[row]!;
      return textValuesAt(step, plan.headers).flatMap((placeholder, at) => {
        const shown = clip(withWrittenNames(maskExpression(placeholder)));
        return sentCount(sent, `listsAsText${at}`) > 0 ? listWarning(`step:*/${step.name}`, step.name, shown) : [];
      });
    }),
  );
}
