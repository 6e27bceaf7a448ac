import { literal } from '../text/templates.ts';
import { piecesRoute, type Route } from './routes.ts';

interface LogPlan {
  readonly baseUrl: string;
  /** The name of the data file, which lies beside the plan. */
  readonly dataName: string;
  /** The window of the log, in words. */
  readonly when: string;
  readonly routes: readonly Route[];
}

/** Writes the plan that sends the rows of a data file at their times. */
export const writeLogPlan = ({ baseUrl, dataName, when, routes }: LogPlan): string => `\
# The GET and HEAD requests of an access log, ${when}.
version: '1.0'

metadata:
  name: access log

config:
  baseUrl: ${JSON.stringify(baseUrl)}

variables:
  speed: 1 # 3 sends the same requests at three times the rate

data:
  log: { path: ${JSON.stringify(literal(dataName))} }

load:
  model: timestamps
  times: log.time
  speed: \${speed}
  arrivals: random

# The run fails if over 1 % of the requests fail, apart from those that were logged with a 5xx. Add your own goal, such as:
# thresholds:
#   - { metric: responseTime, expect: p95 < 500ms }

scenarios:
  - name: log
    # Each row takes one of these steps, which gives its route a row in the report.
    steps:
${indented(indented(indented(stepsFor(routes)))).join('\n')}
`;

const indented = (lines: readonly string[]): readonly string[] => lines.map((line) => `  ${line}`);

/** A binary search, so a row needs at most five comparisons, and cannot miss all steps. */
function stepsFor(routes: readonly Route[]): readonly string[] {
  const half = Math.floor(routes.length / 2);
  const { name, method, number } = routes[half]!;
  const headers = number === piecesRoute.number ? ", headers: { Range: 'bytes=${log.range}' }" : '';
  if (routes.length === 1)
    return [
      `- name: ${name}`,
      `  request: { method: ${method}, path: '\${log.path}', rawPath: true${headers} }`,
      '  followRedirects: false',
      "  assertions: [{ type: statusCode, expected: 2xx, logged: '${log.status}' }]",
    ];
  const [lower, upper] = [routes.slice(0, half), routes.slice(half)].map((part) => indented(stepsFor(part)));
  return [`- if: int(log.route) < ${number}`, ...indented(['steps:', ...lower!, 'else:', ...upper!])];
}
