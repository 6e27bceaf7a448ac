import { once } from 'node:events';
import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { systemClock } from '../../../node/src/lib/clock.ts';
import { silentLog } from '../../../node/src/lib/log.ts';
import { History } from '../../../node/src/load/history/history.ts';
import type { RunList } from '../../../node/src/load/history/kept-run.ts';
import { readResult } from '../../../node/src/load/history/read-result.ts';
import { compareRuns } from '../../../node/src/load/judge/compare/compare.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { consulKvSource } from '../../../node/src/server/plan-source/consul-kv.ts';
import { versionOf } from '../../../node/src/server/plan-source/names.ts';
import { parseStatus } from '../../../node/src/server/status/format.ts';
import { releases } from '../../support/releases.ts';
import {
  checkFinished,
  checkSurvivor,
  checkUnfinished,
  expectConfirmed,
  expectFigures,
  expectOutcome,
  expectRendered,
} from './checks.ts';
import {
  filesBelow,
  isSince,
  type Moment,
  type Outcome,
  recordedVersions,
  type Recording,
  unpackRecording,
} from './recording.ts';
import { resultOf, stateOf, type StoredNode } from './stored-node.ts';

type ClusterName = keyof Recording['clusters'];
type MomentName = 'finished' | 'unfinished';

it('every release has a recording', () => {
  expect(recordedVersions()).toHaveLength(Object.keys(releases).length);
});

describe.each(recordedVersions())('the data of release %s', (version) => {
  /** Gives a test one row if this release stored such data, and otherwise none. */
  const since = (first: string): readonly string[] => (isSince(version, first) ? [version] : []);
  const hasStatus = isSince(version, '0.6.0');
  let folder: string;
  let recording: Recording;

  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'tutti-stored-'));
    recording = unpackRecording(version, folder);
  });
  afterAll(() => rmSync(folder, { recursive: true, force: true }));

  const nodeAt = (cluster: ClusterName, moment: MomentName, id: string): StoredNode => ({
    id,
    directory: join(folder, cluster, moment, id),
    storage: recording.clusters[cluster].storage[id]!,
  });

  /** Returns a copy of the node that a test may change, without the file that it had prepared for its next segment. */
  function copyOf(node: StoredNode, leftOut = /\.blank$/): StoredNode {
    const directory = mkdtempSync(join(folder, 'copy-'));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    cpSync(node.directory, directory, { recursive: true, filter: (path) => !leftOut.test(path) });
    return { ...node, directory };
  }

  const read = (path: string): Promise<RunReport> => readResult(readFileSync(join(folder, path)), path);

  it('is that of the released commit', () => {
    expect(Object.values(releases)).toContain(recording.commit);
  });

  // Node a has a snapshot of nearly all of its log. PostgreSQL, on node c of the second cluster, has a long test.
  describe.each([
    ['bucket', 'a'],
    ['bucket', 'b'],
    ['consul', 'a'],
    ['consul', 'b'],
  ] as const)('in the cluster "%s", on node %s,', (cluster, id) => {
    it('has a finished run', () => checkFinished(copyOf(nodeAt(cluster, 'finished', id)), recording.clusters[cluster]));

    it('has an unfinished run', () =>
      checkUnfinished(copyOf(nodeAt(cluster, 'unfinished', id)), recording.clusters[cluster]));
  });

  // From 0.2.0 on, a node takes a snapshot whenever the format rises, unless it is killed first.
  it('has both runs in the log alone, without any snapshot', async () => {
    const withoutSnapshots = (moment: MomentName): StoredNode =>
      copyOf(nodeAt('bucket', moment, 'c'), /\.(blank|snapshot)$/);
    await checkFinished(withoutSnapshots('finished'), recording.clusters.bucket);
    await checkUnfinished(withoutSnapshots('unfinished'), recording.clusters.bucket);
  });

  it('has the intervals that a survivor could not send', () => {
    const { bucket } = recording.clusters;
    const survivor = nodeAt('bucket', 'unfinished', bucket.unfinished.survivor!);
    return checkSurvivor(survivor, nodeAt('bucket', 'finished', 'a'), bucket, version);
  });

  it('gives reports in every format, and a comparison with the result file of the same run', async () => {
    for (const moment of ['finished', 'unfinished'] as const)
      expectRendered(await resultOf(await stateOf(nodeAt('consul', moment, 'a')), 'a'));
    const { result } = recording.clusters.bucket.finished;
    const saved = await readResult(Buffer.from(JSON.stringify(result)), 'result.json');
    const today = await resultOf(await stateOf(nodeAt('bucket', 'finished', 'a')), 'a');
    expect(compareRuns(saved, today).steps[0]!.p95).toMatchObject({ change: 0 });
  });

  it('has the result file of tutti run', async () => {
    const result = await read('alone/result.json');
    expect(result).toMatchObject(recording.alone.result);
    expectOutcome(result, recording.alone);
    expectConfirmed(result, recording.alone.target);
    expectRendered(result);
  });

  it('has the results in the bucket', async () => {
    const { first, finished, unfinished } = recording.clusters.bucket;
    const names = filesBelow(join(folder, 'results')).filter((name) => name.endsWith('.json'));
    const results = await Promise.all(names.map((name) => read(`results/${name}`)));
    const ids = [first, finished.result, ...(hasStatus ? [unfinished.aborted] : [])].map(({ run }) => run.id);
    expect(results.map(({ run }) => run.id)).toEqual(ids);
    expectFigures(results[0]!, first);
    expectOutcome(results[1]!, finished);
    for (const result of results.slice(1)) expectRendered(result);
  });

  it('remembers that the plan in Consul has run', async () => {
    const { first, finished, unfinished } = recording.clusters.consul;
    for (const [name, moment, { run }] of [
      ['finished', finished, first],
      ['unfinished', unfinished, unfinished.aborted],
    ] as const) {
      const { sources } = await stateOf(nodeAt('consul', name, 'a'));
      expect(sources).toMatchObject([{ source: 'consul-kv', submissionId: run.submission, runId: run.id }]);
      const decided = versionOf(run.submission!);
      expect(await todaysSubmissionId(moment.consulKeys, decided)).toBe(decided);
      // A new cluster has only the status records, and so must compute the same id by itself.
      if (hasStatus) expect(await todaysSubmissionId(moment.consulKeys, null)).toBe(decided);
    }
  });

  it('remembers that the plan in the bucket has run', async () => {
    const { run } = recording.clusters.bucket.first;
    const { sources } = await stateOf(nodeAt('bucket', 'finished', 'a'));
    expect(run.submission).toMatch(/^gs:\/\/plans\/plan\.yaml#\d+$/);
    expect(sources).toMatchObject([{ source: 'gcs', submissionId: run.submission, runId: run.id }]);
  });

  it.each(since('0.3.0'))('has the histories of tutti run and of the nodes', async () => {
    const expectHistory = async (path: string, list: RunList, newest: Outcome): Promise<void> => {
      const history = new History(join(folder, path));
      expect(await history.list()).toMatchObject({ runs: list.runs, problems: [] });
      const [result] = await Promise.all(list.runs.map(({ key }) => history.open(key)));
      expectOutcome(result!, newest);
    };
    await expectHistory('alone/tutti/runs', recording.alone.runs!, recording.alone);
    for (const [name, { finished }] of Object.entries(recording.clusters))
      await expectHistory(`${name}/unfinished/a/runs`, finished.runs!.a!, finished);
  });

  it.each(since('0.6.0'))('has the status records in the bucket, in Consul and in the log', async () => {
    const { bucket, consul } = recording.clusters;
    const objects = filesBelow(join(folder, 'results/status')).map((name) => join(folder, 'results/status', name));
    const key = consul.unfinished.consulKeys.find(({ Key }) => Key.endsWith('.status'))!;
    for (const [name, text, { finished }] of [
      ['bucket', objects.map((path) => readFileSync(path, 'utf8')).join(''), bucket],
      ['consul', Buffer.from(key.Value, 'base64').toString(), consul],
    ] as const) {
      const records = parseStatus(text);
      expect(records).toEqual(parse(text));
      const ended = { state: 'ended', run: finished.result.run.id, exitCode: finished.exitCode };
      expect(records).toContainEqual(expect.objectContaining(ended));
      // A node without a leader writes its record past the log.
      const { journal } = await stateOf(nodeAt(name, 'unfinished', 'a'));
      expect(journal!.records).toEqual(records.filter(({ state }) => state !== 'interrupted'));
    }
  });
});

/** Returns the id that a new leader gives the plan among these keys. It runs a plan whose id its log does not have. */
async function todaysSubmissionId(keys: Moment['consulKeys'], since: string | null): Promise<string> {
  const key = 'team/plan.yaml';
  const body = JSON.stringify(keys.filter(({ Key }) => Key === key));
  const headers = { 'content-type': 'application/json', 'x-consul-index': '1' };
  const server = createServer((_request, response) => response.writeHead(200, headers).end(body));
  onTestFinished(() => server.close().closeAllConnections());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  const consul = { url, token: null, ca: null, cert: null, key: null, serverName: null, verify: true };
  const source = consulKvSource({
    consul,
    key,
    isWatched: false,
    clock: systemClock,
    random: Math.random,
    log: silentLog,
  });
  return (await source.fetch(new AbortController().signal, since)).submissionId;
}
