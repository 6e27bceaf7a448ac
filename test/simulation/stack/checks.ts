import assert from 'node:assert/strict';
import type { StatusRecord } from '../../../node/src/cluster/state/status-record.ts';
import { allRegions, type Hit } from './nodes.ts';
import { type Checkout, limitMs } from './stack.ts';

/** A stop that has reached the cluster ends the load by the horizon at the latest. */
const stopsWithinMs = 5_000;

/** What one waiting command was told. */
interface Outcome {
  /** `result`, or why there is none. */
  readonly kind: string;
  readonly exitCode: number;
  readonly run?: string | undefined;
  readonly text: string;
  /** Whether nobody and nothing interfered between the request and this outcome. */
  readonly isUndisturbed?: boolean;
}

/** A person's request for a test. */
export interface Request {
  readonly name: string;
  /** The versions of the plan that were written for it, or the key of its submission. */
  readonly versions: string[];
  readonly site: string;
  /** Present for a test of the stack. */
  checkout?: Checkout;
  /** Whether nothing but the load sets it apart from the stack's previous test. */
  readonly changesLoad?: boolean;
  /** Whether an earlier test of the stack had another rate or other regions, and so may be an unfit baseline. */
  readonly followsOtherLoad?: boolean;
  /** Whether it was uploaded as 0.6.0 did, without any word to the nodes. */
  readonly isPlain?: boolean;
  readonly outcomes: Outcome[];
}

/** A stop that the cluster has confirmed, and the run that the target was getting when it was asked for. */
export interface Stop {
  readonly atMs: number;
  readonly run: string;
}

export interface Evidence {
  readonly hits: readonly Hit[];
  readonly records: readonly StatusRecord[];
  readonly requests: readonly Request[];
  readonly stops: readonly Stop[];
}

export const hasOtherLoad = ({ text }: Outcome): boolean =>
  /nothing was compared, because the load (has changed|now also comes)/.test(text);

const distinct = <Item>(items: readonly Item[]): Item[] => [...new Set(items)];

/** Judges a history by the target's log. Throws an error whose message begins with the broken promise. */
export function checkHistory({ hits, records, requests, stops }: Evidence): void {
  for (const version of distinct(hits.map((hit) => hit.version)))
    assert.ok(
      requests.some(({ versions }) => versions.includes(version)),
      `unasked load: ${version}`,
    );

  const recorded = records.flatMap(({ state, run, time }) =>
    state === 'stopping' ? { run: run!, atMs: Date.parse(time) } : [],
  );
  for (const { run, atMs } of [...stops, ...recorded])
    assert.ok(!hits.some((hit) => hit.run === run && hit.atMs > atMs + stopsWithinMs), `load after its stop: ${run}`);

  for (const request of requests) {
    const own = hits.filter(({ version }) => request.versions.includes(version));
    checkLoad(request, own);
    checkOutcomes(
      request,
      own,
      records.filter(({ plan }) => request.versions.includes(plan ?? '')),
    );
    if (request.checkout) for (const outcome of request.outcomes) checkVerdict(request, request.checkout, outcome, own);
  }
}

/** Judges a request with which nobody has interfered. */
export function checkWholeRun({ name, versions, outcomes }: Request, checkout: Checkout, hits: readonly Hit[]): void {
  const own = hits.filter(({ version }) => versions.includes(version));
  assert.ok(own.length > 0, `no run: ${name} never started`);
  const silent = allRegions.slice(0, checkout.regions).filter((region) => !own.some((hit) => hit.region === region));
  assert.ok(silent.length === 0, `missing region: ${name} had no load from ${silent.join()}`);
  const planned = checkout.rate * checkout.seconds;
  assert.ok(own.length === planned, `cut off: ${name} sent ${own.length} of ${planned} requests`);
  for (const { kind, text } of outcomes) assert.ok(kind === 'result', `no outcome: ${name}: ${text}`);
}

function checkLoad({ name, site, checkout, isPlain, versions }: Request, own: readonly Hit[]): void {
  assert.ok(
    versions.length <= 1 && distinct(own.map(({ run }) => run)).length <= 1,
    `unasked load: ${name} was started again`,
  );
  assert.ok(
    own.every((hit) => hit.site === site),
    `unasked load: ${name} did not go to ${site}`,
  );
  if (checkout && !isPlain)
    assert.ok(
      own.every(({ page }) => page === checkout.page),
      `unasked load: ${name} ran with another file`,
    );
}

function checkOutcomes({ name, outcomes }: Request, own: readonly Hit[], records: readonly StatusRecord[]): void {
  const decisions = records.filter(({ state }) => ['started', 'applied', 'refused', 'superseded'].includes(state));
  const told = distinct(outcomes.map(({ kind, exitCode, run }) => `${kind} ${exitCode} ${run ?? ''}`));
  assert.ok(
    decisions.length <= 1 && told.length <= 1,
    `several outcomes: ${name}: ${JSON.stringify([decisions, told])}`,
  );
  assert.ok(records.length === 0 || decisions.length === 1, `no outcome: ${name} was never decided`);
  for (const { kind, run, text } of outcomes) {
    assert.ok(
      ['result', 'applied', 'refused', 'superseded', 'overwritten'].includes(kind),
      `no outcome: ${name}: ${text}`,
    );
    assert.equal(run, own[0]?.run ?? run, `wrong outcome: ${name} ran as ${own[0]?.run ?? ''}, but was told: ${text}`);
  }
}

function checkVerdict(
  { name, changesLoad, followsOtherLoad, isPlain }: Request,
  checkout: Checkout,
  outcome: Outcome,
  own: readonly Hit[],
): void {
  if (outcome.exitCode !== 0) {
    const isOwed =
      outcome.isUndisturbed &&
      checkout.responseMs < limitMs &&
      !isPlain &&
      !(followsOtherLoad && hasOtherLoad(outcome)) &&
      !(changesLoad && outcome.kind === 'applied');
    return assert.ok(!isOwed, `needless failure: ${name}: ${outcome.text}`);
  }
  const check = (holds: boolean, problem: string) =>
    assert.ok(holds, `false pass: ${name} ${problem}: ${outcome.text}`);
  const planned = checkout.rate * checkout.seconds;
  check(own.length <= planned && own.length >= planned * 0.98, `sent ${own.length} of ${planned} requests`);
  check(
    own.every(({ revision }) => revision === checkout.revision),
    'reached another revision',
  );
  check(
    own.every(({ responseMs }) => responseMs < limitMs),
    'was too slow',
  );
  check(
    own.every(({ page }) => page === checkout.page),
    'used another file',
  );
  for (const region of allRegions.slice(0, checkout.regions))
    check(
      own.some((hit) => hit.region === region),
      `had no load from ${region}`,
    );
}
