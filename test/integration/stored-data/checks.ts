import { readFileSync } from 'node:fs';
import { expect } from 'vitest';
import { unsentIntervalsPath, type UnsentIntervals } from '../../../node/src/cluster/agent/unsent-interval-saver.ts';
import type { ClusterState } from '../../../node/src/cluster/state/state.ts';
import { withUnsentIntervals } from '../../../node/src/cluster/unsent-intervals.ts';
import { stepsOf } from '../../../node/src/load/figures/steps.ts';
import { exitCodeOf } from '../../../node/src/load/judge/exit-code.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { derivedFormats } from '../../../node/src/report/formats.ts';
import { renderAs } from '../../../node/src/report/render.ts';
import { renderReport } from '../../../node/src/report/text/render-report.ts';
import { changedFigures } from './figures.ts';
import { isSince, type Outcome, type RecordedCluster, type TargetCount } from './recording.ts';
import { appendCommand, replaceBySnapshot, resultOf, stateOf, type StoredNode } from './stored-node.ts';

/** Expects today's result to have all figures of the release's own. */
export function expectFigures(today: RunReport, old: RunReport): void {
  expect(changedFigures(old, today)).toEqual([]);
}

export function expectOutcome(today: RunReport, old: Outcome): void {
  expectFigures(today, old.result);
  expect(exitCodeOf(today)).toBe(old.exitCode);
}

/** Expects each step to have as many requests as the target has counted. */
export function expectConfirmed(result: RunReport, { requests }: TargetCount): void {
  expect(Object.keys(requests).length).toBeGreaterThanOrEqual(5);
  expect(requestsByStep(result)).toMatchObject(requests);
}

const requestsByStep = (result: RunReport): Readonly<Record<string, number>> =>
  Object.fromEntries(stepsOf(result).map(({ name, requests }) => [name, requests]));

export function expectRendered(result: RunReport): void {
  const texts = [
    renderReport(result, { color: false, width: 100 }),
    renderReport(result, { color: false, width: 100, verbose: true }),
    ...derivedFormats.map((format) => renderAs(format, result)),
  ];
  for (const text of texts) {
    expect(text).toContain('login');
    expect(text).not.toMatch(/undefined|NaN/);
  }
}

/** Checks a node that was shut down after a run. This changes its storage. */
export async function checkFinished(node: StoredNode, { finished }: RecordedCluster): Promise<void> {
  const state = await stateOf(node);
  const result = await resultOf(state, node.id);
  expectOutcome(result, finished);
  expectConfirmed(result, finished.target);
  expectLiteralText(state, finished.target);
  await expectSurvivesSnapshot(node, state);
}

/** Checks a node that was killed during a run, also after today's source has aborted the run. This changes its storage. */
export async function checkUnfinished(node: StoredNode, { unfinished }: RecordedCluster): Promise<void> {
  const { aborted, stored, survivor, target } = unfinished;
  const state = await stateOf(node);
  const incomplete = await resultOf(state, node.id);
  expect(incomplete.run).toMatchObject({ id: aborted.run.id, incomplete: true });
  expect(exitCodeOf(incomplete)).toBe(123);
  expect(requestsByStep(incomplete)).toEqual(requestsByStep(aborted));
  expectWithin(incomplete, target);
  if (stored !== null && node.id !== survivor) expectFigures(incomplete, stored[node.id]!.result);
  expectLiteralText(state, target);
  await expectSurvivesSnapshot(node, state);

  await appendCommand(node, { kind: 'abortRun', runId: aborted.run.id, reason: aborted.run.ended! });
  expectFigures(await resultOf(await stateOf(node), node.id), aborted);
}

/** Checks that the survivor's result gains the intervals that it saved, and no measurement that the release lacked. */
export async function checkSurvivor(
  node: StoredNode,
  finishedNode: StoredNode,
  { unfinished }: RecordedCluster,
  version: string,
): Promise<void> {
  const { run } = await stateOf(node);
  const text = readFileSync(unsentIntervalsPath(node.directory, run!.id), 'utf8');
  const without = await resultOf({ run }, node.id);
  const result = await resultOf({ run: await withUnsentIntervals(run!, text) }, node.id);

  const { agent, cuts } = JSON.parse(text) as UnsentIntervals;
  const counted = unfinished.aborted.nodes.find(({ session }) => session === agent.session)!.intervals;
  const fired = cuts.filter(({ number }) => number >= counted).reduce((sum, { books }) => sum + books.fired, 0);
  expect(fired).toBeGreaterThan(0);
  expect(result.books.fired).toBe(unfinished.aborted.books.fired + fired);
  expect(result.totals.requests).toBeGreaterThan(without.totals.requests);
  expectWithin(result, unfinished.target);
  const known = new Set([without, await resultOf(await stateOf(finishedNode), node.id)].flatMap(measurementsIn));
  expect(measurementsIn(result).filter((name) => !known.has(name))).toEqual([]);
  expectRendered(result);
  // Earlier releases saved this file, but did not read it.
  if (isSince(version, '0.7.0')) expectFigures(result, unfinished.stored![node.id]!.result);
}

const measurementsIn = (result: RunReport): readonly string[] =>
  [result.totals, ...stepsOf(result)].flatMap((part) => Object.keys(part));

/** The nodes sent more than they could report before they were killed. */
function expectWithin(result: RunReport, { requests }: TargetCount): void {
  const counted = requestsByStep(result);
  expect(result.totals.requests).toBeGreaterThan(0);
  for (const [step, received] of Object.entries(requests)) expect(counted[step], step).toBeLessThanOrEqual(received);
}

/** The release sent `${user}` and looked for `${item}` as plain text, which today's plans write with one escape. */
function expectLiteralText({ run }: ClusterState, { literals }: TargetCount): void {
  expect(literals).toEqual(['${user}']);
  const texts = JSON.stringify(run!.plan).match(/"\$+\{(user|item)\}"/g);
  // The last one is the variable in a query.
  expect(new Set(texts)).toEqual(new Set(['"$${user}"', '"$${item}"', '"${item}"']));
}

async function expectSurvivesSnapshot(node: StoredNode, state: ClusterState): Promise<void> {
  await replaceBySnapshot(node, state);
  const restored = await stateOf(node);
  // Equal measurements can differ in memory, so they are compared by their result.
  const rest = ({ run, format: _format, ...others }: ClusterState): object => ({
    ...others,
    run: { ...run, regions: [] },
  });
  expect(rest(restored)).toEqual(rest(state));
  expect(await resultOf(restored, node.id)).toEqual(await resultOf(state, node.id));
}
