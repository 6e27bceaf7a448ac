import { Document, isMap, isScalar, visit } from 'yaml';
import { visibleText } from '../../lib/escape/terminal.ts';

const step = ['scenarios', 0, 'steps', 0];

/** Each comment stands above its key, if the plan has that key. */
const comments: readonly (readonly [parent: readonly (string | number)[], key: string, comment: string])[] = [
  [['load'], 'target', 'The rate: iterations that start each second, however slowly the server responds.'],
  [['load'], 'users', 'Each user starts its next iteration as soon as its last one has ended.'],
  [['load'], 'iterations', 'The load ends after this many iterations.'],
  [[], 'scenarios', 'An iteration runs the steps of one scenario in order. Add your next request as another step.'],
  [step, 'grpc', 'Without `proto: FILE`, tutti asks the server for the definitions (reflection).'],
  [[], 'thresholds', 'The run fails unless all of these hold.'],
];

/** Writes the plan of `tutti init` as YAML. `commands` run it, and `schema` is where editors find its JSON Schema. */
export function commentedPlan(plan: object, commands: readonly string[], schema: string | null): string {
  const document = new Document(plan);
  for (const [path, name, comment] of comments) {
    const parent = document.getIn(path);
    for (const { key } of isMap(parent) ? parent.items : [])
      if (isScalar(key) && key.value === name) key.commentBefore = ` ${comment}`;
  }
  if (isMap(document.contents))
    for (const { key } of document.contents.items.slice(1)) if (isScalar(key)) key.spaceBefore = true;
  visit(document, {
    Scalar(_, node) {
      // Without quotes, a variable in a message could become a number, and a block could gain or lose blank lines.
      if (typeof node.value === 'string' && /^\$\{|^\s|\s\s$/.test(node.value)) node.type = 'QUOTE_DOUBLE';
    },
  });
  document.commentBefore = [
    ...(schema === null ? [] : [`yaml-language-server: $schema=${schema}`]),
    'Send the requests once, and then run the load test:',
    ...commands.map((command) => `  ${command}`),
    'docs/reference/plan-keys.md lists all keys; `tutti --help` says where that manual is.',
  ]
    .map((line) => ` ${visibleText(line)}`)
    .join('\n');
  if (document.get('thresholds') === undefined)
    document.comment =
      ' The run fails if over 1 % of its requests fail. To fail a slow run too, add:\n' +
      ' thresholds: [{ metric: responseTime, expect: p95 < 500ms }]';
  return document.toString({ lineWidth: 0, doubleQuotedAsJSON: true });
}
