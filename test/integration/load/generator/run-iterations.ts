import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { createProtocols } from '../../../../node/src/load/generator/protocols/protocols.ts';
import { HttpClient } from '../../../../node/src/load/generator/http/client.ts';
import { compileScenarios } from '../../../../node/src/load/generator/scenario/compile.ts';
import { ScenarioRunner } from '../../../../node/src/load/generator/scenario/runner.ts';
import { parsePlan } from '../../../../node/src/load/plan/parse.ts';
import { createMeasurements } from '../../../../node/src/load/measure/merge.ts';
import type { ScenarioMeasurements } from '../../../../node/src/load/measure/measurements.ts';
import { loopWith } from '../../../support/loop-with.ts';

/** Opens a server on the loopback interface. Resolves with its URL and a function that closes it. */
export async function openServer(
  respond: (request: IncomingMessage, response: ServerResponse) => void,
): Promise<{ readonly url: string; readonly close: () => Promise<void> }> {
  const server = createServer((request, response) => {
    request.resume();
    respond(request, response);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', () => resolve()));
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}

/**
 * Runs iterations of a plan, one group after the other and those of a group at the same time. Each is given by the number
 * of its user, and runs the first scenario unless it names another. Returns the measurements of the first scenario.
 */
export async function runIterations(
  planText: string,
  groups: readonly (readonly (number | { readonly user: number; readonly scenario: number })[])[],
  nowMs = (): number => performance.now(),
): Promise<ScenarioMeasurements> {
  const parsed = parsePlan(planText);
  if (!parsed.ok) throw new Error(parsed.problems.map(({ message }) => message).join('; '));
  const { plan } = parsed;
  const protocols = createProtocols({ plan, client: new HttpClient(plan, { loop: loopWith(nowMs) }) });
  const measurements = createMeasurements(plan);
  let left = 0;
  let finish = (): void => undefined;
  const runner: ScenarioRunner = new ScenarioRunner(
    {
      protocols,
      measurements,
      nowMs,
      random: Math.random,
      sources: { unixMs: Date.now, uuid: () => 'uuid' },
      scenarios: compileScenarios(plan, protocols),
    },
    {
      iterationEnded: () => {
        if (--left === 0) finish();
      },
      // On a busy machine, an iteration uses up its slice of time and asks to go on at once.
      wakeSooner: () => void setImmediate(() => runner.wake(nowMs())),
    },
  );
  let iteration = 0;
  for (const users of groups) {
    const ended = new Promise<void>((resolve) => (finish = resolve));
    left = users.length;
    for (const each of users) {
      const who = typeof each === 'number' ? { user: each, scenario: 0 } : each;
      runner.start({ ...who, plannedMs: nowMs(), iteration: iteration++ });
    }
    await ended;
  }
  runner.abandon();
  return measurements.scenarios[0]!;
}
