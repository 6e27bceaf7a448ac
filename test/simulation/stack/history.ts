import assert from 'node:assert/strict';
import { stopCurrentRun } from '../../../node/src/cli/cluster/stop-run.ts';
import { settled, simulatedClient } from '../cluster-run/simulated-client.ts';
import { Random } from '../world/random.ts';
import { buckets } from './buckets.ts';
import { checkHistory, type Stop } from './checks.ts';
import { Nights } from './nights.ts';
import { usualRegions } from './nodes.ts';
import { type Checkout, rowsOf, SimulatedStack, type UpOptions } from './stack.ts';
import { Users } from './users.ts';

/** A history is a busy day with this many operations, and then some nights. */
export const usualLength = { operations: 36, nights: 3 };

/** Draws and checks one history. Returns the kinds of its outcomes, or rejects with the problem and the whole story. */
export async function runHistory(seed: number, length = usualLength): Promise<readonly string[]> {
  const history = new History(seed);
  try {
    return await history.run(length);
  } catch (cause) {
    throw new Error(`seed ${seed}: ${(cause as Error).message}\n${history.users.story()}`, { cause });
  } finally {
    history.stack.close();
  }
}

/** One person deploys, another uploads, submits and stops, and nodes fail. Neither waits for the other. */
class History {
  readonly stack: SimulatedStack;
  readonly #random: Random;
  readonly users: Users;
  readonly #stops: Stop[] = [];
  #serial = 1;

  constructor(seed: number) {
    this.stack = new SimulatedStack(seed);
    this.#random = new Random(seed, 'history');
    this.users = new Users(this.stack, this.#random);
  }

  async run({ operations, nights }: typeof usualLength): Promise<readonly string[]> {
    const { stack } = this;
    const random = this.#random;
    // A comparison fails any other load, and so would hide whether the stack notices that by itself.
    const uncompared = { threshold: 'metric: responseTime, expect: p99 < 9s' };
    await this.users.up(random.chance(0.5) ? { keys: { baseline: 'lastPassed' } } : uncompared, {
      asReleased: random.chance(0.3),
    });
    await stack.sim.until(() => stack.hits.length > 0);
    for (const id of stack.sim.nodes.keys()) stack.sim.snapshot(id);
    for (let step = 0; step < operations; step++) {
      await stack.pass(random.between(0, random.pick([1_000, 12_000, 30_000])));
      await (random.chance(0.45) ? this.#deploy() : this.#interfere());
    }
    await this.users.up({}, {});
    await this.users.settle();
    // Killed nodes are back by then.
    await stack.pass(70_000);
    for (let night = 0; night < nights; night++) await new Nights(this.users, random).passOne();
    assert.deepEqual(stack.sim.bugs, []);
    checkHistory({ hits: stack.hits, records: stack.records(), requests: this.users.requests, stops: this.#stops });
    return this.users.requests.flatMap(({ name, outcomes }) =>
      outcomes.map(({ kind, exitCode }) => `${name.split(' ')[0]!} ${kind} ${exitCode}`),
    );
  }

  #deploy(): Promise<void> {
    const random = this.#random;
    const serial = ++this.#serial;
    const revision = { revision: serial, responseMs: random.chance(0.3) ? 2_000 : 100 };
    const regions = Math.min(usualRegions.length, this.stack.checkout.regions + 1);
    const changes = random.pick<Partial<Checkout>>([
      {},
      {},
      {},
      revision,
      revision,
      revision,
      { ...revision, regions },
      { regions },
      { path: `path-${serial}` },
      { page: `page-${serial}` },
      { rate: random.pick([5, 7, 9]) },
    ]);
    const options = random.pick<UpOptions>([
      {},
      {},
      {},
      {},
      { refresh: true },
      { refresh: true },
      { replace: true },
      { preview: true },
      { fails: true },
    ]);
    return this.users.up(changes, { ...options, bootMs: random.pick([5_000, 60_000]) });
  }

  async #interfere(): Promise<void> {
    const { stack } = this;
    const random = this.#random;
    const operations = {
      upload: () => this.users.upload(random.pick([{}, { page: 'page-other' }, { path: 'other' }])),
      'change the load': async () => {
        await stack.sim.until(() => this.#runWithLoad() !== undefined, 15_000);
        await this.users.upload({ rate: 11 });
      },
      'overwrite the file': () => void stack.storage.put(buckets.config, 'pages.csv', rowsOf('page-other')),
      'delete the plan': () => void stack.storage.objects.delete(`${buckets.config}/plan.yaml`),
      'upload a stop': () =>
        void stack.storage.put(buckets.config, 'plan.yaml.stop', random.pick(['stop', 'stop all'])),
      'submit twice': () => [0, 1].forEach(() => void this.users.track(this.users.submit())),
      stop: () => this.#stop(stack.sim.cluster.listed, this.#runWithLoad()),
      'kill a node': () => this.#kill(random.pick(stack.sim.cluster.listed)),
      'kill the leader': () => this.#kill(stack.sim.leader()?.id ?? 'n0'),
      'restart all nodes': () => this.#restartAll(),
    };
    const [name, operation] = random.pick(Object.entries(operations));
    this.users.say(name);
    await operation();
    // A test waits for a submitted run, and comes to no harm by it.
    if (name !== 'submit twice') this.users.disturbances += 1;
  }

  #runWithLoad(): string | undefined {
    return this.stack.hits.findLast(({ atMs }) => atMs > this.stack.sim.world.nowMs - 1_000)?.run;
  }

  async #stop(nodes: readonly string[], run: string | undefined): Promise<void> {
    const { sim } = this.stack;
    const answer = await settled(
      sim,
      stopCurrentRun(simulatedClient(sim, { nodes, patienceMs: 2_000 })).then(
        ({ run_id: id }) => `${id} has stopped`,
        String,
      ),
    );
    this.users.say(answer);
    if (run !== undefined) this.#stops.push({ run, atMs: sim.world.nowMs });
  }

  #kill(id: string): void {
    this.stack.kill(id);
    this.stack.sim.world.after(this.#random.pick([500, 8_000, 60_000]), () => this.stack.boot(id));
  }

  /** The first node that is back may get a stop before there is a majority. */
  async #restartAll(): Promise<void> {
    const { stack } = this;
    const run = this.#runWithLoad();
    const running = [...stack.sim.nodes.keys()];
    const first = running.find((id) => stack.sim.run(id)?.id === run);
    for (const id of running) stack.kill(id);
    if (first !== undefined && this.#random.chance(0.7)) {
      stack.boot(first);
      await stack.pass(500);
      await this.#stop([first], run);
    }
    for (const id of running) stack.boot(id);
    await stack.pass(2_000);
  }
}
