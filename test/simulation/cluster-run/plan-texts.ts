/** Returns a plan for a closed model with this many users. */
export const closedPlanText = (users: number, seconds: number): string =>
  planText(1, seconds)
    .replace('model: rps\n  target: 1', 'model: concurrent')
    .replace('  duration', `  workers: ${users}\n  duration`);

/** Returns the plan with a load that grows to the amount of the given one, stays, falls, and jumps up again. */
export function withStages(text: string, seconds: number): string {
  const amount = /(?:target|workers): (\d+)/.exec(text)![1]!;
  const stages = [
    [amount, 0.4],
    [amount, 0.2],
    [0, 0.2],
    [amount, 0],
  ].map(([target, share]) => `{ target: ${target}, duration: ${Number(share) * seconds}s }`);
  return text
    .replace(/ {2}workers: .*\n/, '')
    .replace(/target: .*/, `stages: [${stages.join(', ')}]`)
    .replace('model: concurrent', `model: concurrent\n  stages: [${stages.join(', ')}]`);
}

export const planText = (ratePerSecond: number, seconds: number): string => `version: "1.0"
config:
  baseUrl: http://127.0.0.1:17400
  duration: ${seconds}s
load:
  model: rps
  target: ${ratePerSecond}
scenarios:
  - name: only
    steps:
      - name: one
        request: { method: GET, path: / }
`;
