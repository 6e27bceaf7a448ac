import { expect, it } from 'vitest';
import { decodeInterval, encodeInterval } from '../../../../node/src/cluster/state/agent-messages.ts';
import type { CountedInterval } from '../../../../node/src/cluster/state/commands.ts';
import { decodeSnapshot, encodeSnapshot } from '../../../../node/src/cluster/state/snapshot.ts';
import type { AgentRef } from '../../../../node/src/cluster/state/state.ts';
import { reportInput } from '../../../../node/src/cluster/state/views.ts';
import { buildReport } from '../../../../node/src/load/aggregate/build-report.ts';
import { asNodeUsage, usageFields } from '../../../../node/src/load/measure/node-usage.ts';
import { noUsage } from '../../../../node/src/load/measure/usage.ts';
import { a, b, c, interval, Script } from './reducer/script.ts';

const withOpen = (agent: AgentRef, number: number, mostConnections: number): CountedInterval => ({
  ...interval(agent, number),
  usage: asNodeUsage({ ...noUsage, elapsedMs: 1_000, connectionsOpened: 10, mostConnections }),
});

it('keeps the usage of each node through the log and a snapshot', () => {
  const script = Script.running();
  script.count(withOpen(a, 0, 9), interval(b, 0), withOpen(a, 1, 7), withOpen(a, 2, 1));
  script.state = decodeSnapshot(encodeSnapshot(script.state));
  script.count(withOpen(c, 0, 1), withOpen(c, 1, 5), withOpen(c, 2, 8));
  const { nodes, totals } = buildReport(reportInput(script.run));
  expect(nodes.map(({ usage }) => usage?.connections.mostOpen)).toEqual([9, undefined, 8]);
  expect(totals.connections).toEqual({ opened: 60, mostOpen: 7 + 5 });
});

it('keeps the counts of stalls and shortages, which only some intervals have', () => {
  const script = Script.running();
  const stalled = (number: number): CountedInterval => {
    const plain = withOpen(a, number, 1);
    return { ...plain, usage: { ...plain.usage!, lateAfterStall: 40, saturatedAfterStallMs: 900, outOfPorts: 1 } };
  };
  const head = { runId: 'r', agent: a, start: null, generators: 1, isEnding: false };
  const sent = encodeInterval(head, [JSON.stringify({ ...stalled(1), measurements: [] })]);
  expect(decodeInterval(sent).cuts[0]!.usage).toEqual(stalled(1).usage);
  script.count(withOpen(a, 0, 1), stalled(1));
  script.state = decodeSnapshot(encodeSnapshot(script.state));
  script.count(stalled(2), withOpen(a, 3, 1));
  const { total, latest } = reportInput(script.run).nodes[0]!.usage!;
  expect(total).toMatchObject({ lateAfterStall: 80, saturatedAfterStallMs: 1_800, outOfPorts: 2 });
  expect(latest).toEqual(withOpen(a, 3, 1).usage);
});

it('lists the values in the order of the logs that exist', () => {
  expect(usageFields.slice(0, 14).join(' ')).toBe(
    'elapsedMs cpuMs saturatedMs demandMs loopDelayUs loopSamples maxLoopDelayUs readLate shed waitedForSocket ' +
      'connectionsOpened mostConnections generators peakDemandMs',
  );
});
