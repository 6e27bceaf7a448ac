import { clip } from '../../../lib/text/clip.ts';
import { sentCount } from '../../measure/sent.ts';
import { withWrittenNames } from '../../syntax/local-names.ts';
import { inExpression, textValuesAt } from '../../plan/steps.ts';
import type { RunReport } from '../../result/schema/report.ts';
import { maskExpression } from '../../secrets/mask-expression.ts';
import type { ReportInput } from '../report-input.ts';
import { summaryOf } from '../report-summary.ts';
import { type Warning, warning } from '../../plan/warning.ts';
import { listAsText } from '../../plan/template/sent-values.ts';

/** Warns of lists and nulls that went into a URL, a header or a form, where a server sees only their JSON. */
export function textWarnings(_report: RunReport, input: ReportInput): readonly Warning[] {
  const plan = input.observedPlan;
  if (plan === undefined) return [];
  return summaryOf(input).whole.scenarios.flatMap(({ steps }, scenario) =>
    steps.flatMap(({ sent }, row) => {
      if (![...(sent?.counts.keys() ?? [])].some((name) => name.includes('AsText'))) return [];
      const step = plan.scenarios[scenario]!.steps[row]!;
      return textValuesAt(step, plan.headers).flatMap((placeholder, at) => {
        const shown = clip(withWrittenNames(maskExpression(placeholder)));
        return [
          ...(sentCount(sent, `listsAsText${at}`) > 0
            ? [warning('list_sent_as_text', `step:*/${step.name}#${shown}`, listAsText(step.name, shown))]
            : []),
          ...(sentCount(sent, `nullsAsText${at}`) > 0 ? [nullWarning(step.name, shown)] : []),
        ];
      });
    }),
  );
}

const nullWarning = (step: string, name: string, value = inExpression(name)): Warning =>
  warning(
    'null_sent_as_text',
    `step:*/${step}#${name}`,
    `"${step}" sent the word null, because \${${name}} was null; skip the step with "if: ${value} != null", or choose a text with \${${value} == null ? "" : ${value}}`,
  );
