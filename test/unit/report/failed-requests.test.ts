import { expect, it } from 'vitest';
import { mainCause } from '../../../node/src/load/figures/causes.ts';
import type { RunReport, StepReport, ThresholdReport } from '../../../node/src/load/result/schema/report.ts';
import { failedRequests } from '../../../node/src/load/judge/findings/failed-requests.ts';
import { reports, threshold } from './reports.ts';

const count = '12 of 2,700 requests failed (0.4 %), most often with a server error in step browse / list products';
const unjudged = `${count}, and no threshold checks that`;

it.each<[Partial<ThresholdReport>, Partial<RunReport['run']>, string]>([
  [{ unit: 'count', judgesFailures: true }, { rules: 2 }, count],
  [{ unit: 'count' }, { rules: 2 }, unjudged],
  // The run did not reach the time of the threshold.
  [{ unit: 'count', judgesFailures: true, passed: null }, { rules: 2 }, unjudged],
  // Earlier releases do not say what a threshold counts, but one on times cannot judge failures.
  [{ unit: 'count' }, {}, count],
  [{ unit: 'ms' }, {}, unjudged],
])('with a threshold of %j in a run of %j, the report says: %s', (change, run, expected) => {
  const report = reports['valid with failed requests']();
  const thresholds = [{ ...threshold('a condition', 12, true), ...change }];
  expect(failedRequests({ ...report, run: { ...report.run, ...run }, thresholds })?.text).toBe(expected);
});

it('the report is silent if no request failed, and does not call a total failure unjudged', () => {
  expect(failedRequests(reports.valid())).toBeNull();
  expect(failedRequests(reports['total failure']())?.text).toMatch(/\(66\.7 %\)$/);
});

const example = { atMs: 0, ms: 1, node: 'a', error: 'client_error' } as const;
const failures = [
  { number: 1, failed: 1, expected: 'the status is 200', example: 'status 201' },
  { number: 2, failed: 5, expected: '$.state is "paid"', example: '"open"' },
];
const timeouts = { errors: { timeout_error: 4 } };

it.each<[string, boolean, readonly Partial<StepReport>[]]>([
  ['status 409 in step B', true, [{}, { errors: { client_error: 8 }, statuses: { 200: 32, 409: 8 } }]],
  ['status 503', false, [{ errors: { server_error: 8 }, statuses: { 500: 1, 503: 7 } }]],
  ['status NOT_FOUND', true, [{ errors: { client_error: 2 }, statuses: { OK: 5, NOT_FOUND: 2 } }]],
  ['an interrupted call', true, [{ kind: 'grpc', errors: { reset_error: 2 }, statuses: { CANCELLED: 2 } }]],
  ['a closed connection', true, [{ errors: { reset_error: 2 } }]],
  [
    'an interrupted stream: the target reset the stream (CANCEL)',
    true,
    [
      {
        httpVersions: { 2: 1 },
        errors: { reset_error: 2 },
        errorReasons: { reset_error: 'the target reset the stream (CANCEL)' },
      },
    ],
  ],
  // The step expects the 404.
  [
    'status 429',
    true,
    [{ errors: { client_error: 2 }, statuses: { 404: 90, 429: 2 }, examples: [{ ...example, status: 429 }] }],
  ],
  [
    'a timeout in step B and 1 other step',
    false,
    [{ errors: { client_error: 6 }, statuses: { 409: 6 } }, timeouts, timeouts],
  ],
  ['a TLS error (it has expired)', true, [{ errors: { tls_error: 1 }, errorReasons: { tls_error: 'it has expired' } }]],
  [
    'a failed assertion (expected: $.state is "paid"; found: "open")',
    true,
    [{ errors: { assertion_failed: 5 }, assertions: { passed: 0, failed: 6, failures } }],
  ],
])('the main cause is %s', (text, isOnly, changes) => {
  const report = reports.valid();
  const [scenario] = report.scenarios;
  const steps = changes.map((change, at) => ({ ...scenario!.steps[0]!, name: 'ABC'[at]!, ...change }));
  expect(mainCause({ ...report, scenarios: [{ ...scenario!, steps }] })).toMatchObject({ text, isOnly });
});
