import type { RunOutcome } from '../../../node/src/load/judge/findings/headline.ts';
import type { ReportedKind } from '../../../node/src/load/plan/steps.ts';
import { table } from './table.ts';

/** "Completed" stands for "Passed" in a run without thresholds, which the page says once. */
const headlines: Readonly<Record<Exclude<RunOutcome, `Completed${string}`>, string>> = {
  Passed: 'no request failed, or fewer than 1 % did and a threshold of the plan checks failures',
  'Passed with failures':
    'other failures stayed within their limits, or a threshold passes only because failures were quick',
  'Passed with lost load': '[`allowLost`](thresholds.md#passing-despite-a-lost-node) covers a lost node',
  'Passed with failures and lost load': 'both apply',
  'Passed with outages': '[a region failed](timeline.md#outages) while others were served',
  'Passed with overload': 'the target [fell behind](timeline.md#falling-behind), or its throughput levelled off',
  'Passed with stalls': 'the target [hung](timeline.md#stalls) for a time',
  'Passed with slowdown': 'the target became at least five times slower, and was not seen to recover',
  'Passed with doubts': 'only in a saved result whose rules let a doubt about a page pass',
  Failed:
    'a threshold or the teardown failed, [too much failed](thresholds.md#failures), or [a page may be wrong](responses.md)',
  'Too slow': 'no threshold failed, but the target [slowed the load down](thresholds.md#target-limited-runs)',
  Inconclusive: 'no threshold failed, but the load was [not sent or measured as planned](thresholds.md#the-verdict)',
  Stopped: 'somebody stopped the run',
  Aborted: 'the run could not start or continue',
  Incomplete: '[nothing recorded its end](thresholds.md#incomplete-results)',
  'In progress': 'the run has not ended',
  Failing: 'it has not ended, but would fail now',
};

const stepKinds: Readonly<Record<ReportedKind, string>> = {
  request: 'an HTTP request',
  stream: 'an HTTP request with `stream`',
  grpc: 'a gRPC call',
  websocket: 'a WebSocket handshake',
  send: 'a sent message',
  receive: 'an awaited message or event',
  call: 'a measured call of [code](code.md)',
  resources: 'the resources of a page',
};

/** The tables of the pages about reports, by the names that those pages use. */
export const reportTables: Readonly<Record<string, () => string>> = {
  headlines: () => table(['headline', 'when'], Object.entries(headlines)),
  'step-kinds': () =>
    table(
      ['kind', 'step'],
      Object.entries(stepKinds).map(([kind, meaning]) => [`\`${kind}\``, meaning]),
    ),
};
