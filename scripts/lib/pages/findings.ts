import { measurementCodes } from '../../../node/src/load/judge/measurement-codes.ts';
import { courseCodes } from '../../../node/src/load/judge/course/codes.ts';
import { responseCodes } from '../../../node/src/load/judge/responses/sentences.ts';
import { splitCodes } from '../../../node/src/load/judge/split-findings.ts';
import { table } from './table.ts';

const quoted = (...names: readonly string[]): string => names.map((name) => `\`${name}\``).join(', ');

/** Returns the page of findings, made from the tables of their codes. */
export function findingsPage(): string {
  const ofTarget = Object.entries({ ...courseCodes, ...responseCodes, ...splitCodes }).map(
    ([code, { meaning, figures }]) => [quoted(code), meaning, quoted(...figures)],
  );
  const ofMeasurement = Object.entries(measurementCodes).map(([code, { effect, meaning, figures }]) => [
    quoted(code),
    effect,
    meaning,
    quoted(...figures),
  ]);
  return `# Findings

The list \`findings\` of a [JSON result](reports.md) says what the target did, why the [verdict](thresholds.md#the-verdict)
is what it is, and what tutti warns of. In a script, use the codes and figures, because the sentences may change with any
release. \`npm run docs\` generates this page from the source.

\`\`\`sh
jq '.findings[] | select(.code == "target_overloaded") | .figures.servedPerSecond' result.json
\`\`\`

| field | meaning |
|---|---|
| \`source\` | [\`target\`](#the-target), [\`measurement\`](#the-measurement) or [\`warning\`](warnings.md#codes) |
| \`code\` | the kind of finding; later releases may add codes |
| \`subject\` | \`run\`, or a part such as \`node:a\`, \`region:eu\`, \`load:Browse\`, \`step:Browse/Log in\`, \`split:instance/b\` or \`code:sign\` |
| \`effect\` | \`missing\` makes the verdict \`degraded\`, \`limited\` makes it \`generator-limited\`, and \`note\` leaves it as it is |
| \`text\` | the sentence that reports show |
| \`figures\` | numbers by name; a name ends with its unit, and a share is a fraction of 1; a figure that does not apply is omitted |
| \`fromMs\`, \`toMs\` | the part of the run that the finding concerns, if that is known |

\`GET /live\` has the findings so far. Thresholds, stalls, outages of regions, slowdowns and the highest sustained rate have fields of their own.

## The target

These findings stand right under the headline, [the gravest first](timeline.md#what-the-target-did). They never change the verdict, and
only a [doubt about a page](responses.md) changes the exit code.

${table(['code', 'meaning', 'figures'], ofTarget)}

## The measurement

The texts of these findings are also in \`verdict.reasons\` and \`verdict.notes\`.

${table(['code', 'effect', 'meaning', 'figures'], ofMeasurement)}
`;
}
