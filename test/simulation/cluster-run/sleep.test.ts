import { describe, expect, it } from 'vitest';
import { decodeSnapshot, encodeSnapshot } from '../../../node/src/cluster/state/snapshot.ts';
import { SourcedCluster } from './shared-source.ts';
import { planText } from './simulated-cluster.ts';

const all = ['n0', 'n1', 'n2'];
const shortPlan = planText(3, 2);

class Stack extends SourcedCluster {
  constructor(idleMinutes: number | undefined, poweringOff = all) {
    super({ isWatched: true, onReload: 'next', poweringOff });
    this.source.idleMinutes = idleMinutes;
    this.source.ofStack = { stackRegions: [], ...(idleMinutes !== undefined && { startsMachines: true }) };
  }

  get awake(): readonly string[] {
    return [...this.sim.nodes.keys()].sort();
  }

  states(): readonly string[] {
    return this.records().map(({ state }) => state);
  }

  /** Returns how many nodes each run has started with. */
  runs(): readonly number[] {
    return this.records().flatMap(({ state, message }) => (state === 'started' ? parseInt(message) : []));
  }

  async pass(secs: number): Promise<void> {
    let isOver = false;
    this.sim.world.after(secs * 1000, () => (isOver = true));
    await this.sim.until(() => isOver, Infinity);
  }

  async untilDecided(): Promise<void> {
    expect(await this.sim.until(() => this.awake.some((id) => this.state(id).sleeping !== undefined))).toBe(true);
  }

  /** Starts the machines that are off, one after the other. */
  async wake(apartSecs: number): Promise<void> {
    for (const id of all.filter((each) => !this.awake.includes(each))) {
      this.restart(id);
      await this.pass(apartSecs);
    }
  }
}

describe('idle nodes', () => {
  it('power off together, stay on after a wake, and repeat no plan', async () => {
    const stack = new Stack(3);
    stack.source.put(shortPlan);
    await stack.pass(180);
    expect(stack.awake).toEqual(all);
    await stack.pass(90);
    expect(stack.awake).toEqual([]);
    await stack.wake(150);
    expect(stack.awake).toEqual(all);
    expect(stack.states()).toEqual(['started', 'ended', 'asleep']);
    expect(decodeSnapshot(encodeSnapshot(stack.state())).sleeping).toHaveLength(3);
    await stack.pass(120);
    expect(stack.awake).toEqual([]);
  });

  it('follow a change of idleMinutes without a restart', async () => {
    const stack = new Stack(2);
    await stack.pass(100);
    stack.source.idleMinutes = undefined;
    await stack.pass(200);
    expect(stack.awake).toEqual(all);
    stack.source.idleMinutes = 2;
    await stack.pass(90);
    expect(stack.awake).toEqual([]);
  });

  const work: Record<string, readonly [begin: (stack: Stack) => void, end: (stack: Stack) => void]> = {
    'a run': [({ source }) => source.put(planText(1, 600)), ({ source }) => source.stop()],
    'standby load': [
      ({ source }) => source.put(`${shortPlan}standby: { workers: 1, rps: 1 }\n`),
      ({ source }) => source.stop(),
    ],
    'a record that cannot be written': [
      (stack) => {
        stack.isBucketDown = true;
        stack.source.put(shortPlan);
      },
      (stack) => void (stack.isBucketDown = false),
    ],
    'a result that cannot be written': [
      (stack) => {
        stack.refusesResults = true;
        stack.source.put(shortPlan);
      },
      (stack) => void (stack.refusesResults = false),
    ],
    'an upload that the watch has not seen': [
      ({ source }) => source.put(shortPlan, false),
      ({ source }) => source.put(null),
    ],
    'a source that cannot be read': [({ source }) => source.fail(true), ({ source }) => source.fail(false)],
  };
  it.for(Object.entries(work))('stay on for %s', async ([, [begin, end]]) => {
    const stack = new Stack(1);
    await stack.pass(5);
    begin(stack);
    await stack.pass(150);
    expect(stack.awake).toEqual(all);
    end(stack);
    await stack.pass(180);
    expect(stack.awake).toEqual([]);
  });

  it('stay on beside a node that cannot power off, and name it', async () => {
    const stack = new Stack(1, ['n0', 'n1']);
    stack.kill('n2');
    await stack.pass(5);
    await stack.wake(200);
    expect(stack.awake).toEqual(all);
    expect(stack.sim.lines.filter(({ message }) => message.includes('n2 cannot power off'))).toHaveLength(1);
  });

  it.for([1, 2])('wait ten minutes for %i missing machines, and then power off', async (missing) => {
    const stack = new Stack(1);
    await stack.pass(100);
    for (const id of all.slice(missing)) stack.restart(id);
    await stack.pass(590);
    expect(stack.awake).toEqual(all.slice(missing));
    await stack.pass(100);
    expect(stack.awake).toEqual([]);
  });

  it('stay on without a leader while they hold a run that is not saved', async () => {
    const stack = new Stack(1);
    stack.source.put(planText(1, 60));
    await stack.pass(10);
    for (const id of all) stack.kill(id);
    stack.restart('n0');
    await stack.pass(720);
    expect(stack.awake).toEqual(['n0']);
  });

  it.for(['queued plan', 'finished run'])('stay on without a leader for a %s', async (held) => {
    const stack = new Stack(1);
    await stack.pass(5);
    stack.refusesResults = true;
    if (held === 'queued plan') stack.kill('n2');
    await stack.pass(5);
    stack.source.put(shortPlan);
    await stack.pass(40);
    expect(stack.states()).toEqual([held === 'queued plan' ? 'queued' : 'started']);
    for (const id of stack.awake) stack.kill(id);
    stack.restart('n0');
    await stack.pass(720);
    expect(stack.awake).toEqual(['n0']);
  });
});

describe('nodes that are falling asleep', () => {
  it('run an upload once and whole, however close to their decision it comes', { tags: 'soak' }, async () => {
    const undisturbed = new Stack(1);
    await undisturbed.untilDecided();
    const slept = new Set<boolean>();
    for (const offsetMs of [-1_000, -300, -100, -30, -10, -3, 0, 10, 100, 5_000, 10_000]) {
      const stack = new Stack(1);
      stack.sim.world.after(undisturbed.sim.world.nowMs + offsetMs, () => stack.source.put(planText(1, 20)));
      await stack.pass(110);
      slept.add(stack.awake.length === 0);
      await stack.wake(20);
      await stack.pass(20);
      const ends = stack.records().flatMap(({ state, verdict }) => (state === 'ended' ? [verdict] : []));
      expect([offsetMs, stack.runs(), ends]).toEqual([offsetMs, [3], ['valid']]);
    }
    expect(slept.size).toBe(2);
  });

  it('refuse a submission, and leave an upload to the next wake', async () => {
    const stack = new Stack(1);
    await stack.untilDecided();
    stack.source.put(shortPlan);
    await expect(stack.sim.submit(shortPlan, stack.sim.leader()!.id)).rejects.toThrow('powering off');
    await stack.pass(60);
    expect([stack.awake, stack.runs()]).toEqual([[], []]);
    await stack.wake(120);
    expect(stack.runs()).toEqual([3]);
  });

  it('take no part in a run if they hear of the decision only after the others have woken', async () => {
    const stack = new Stack(1);
    await stack.untilDecided();
    const late = all.find((id) => stack.state(id).sleeping === undefined)!;
    stack.sim.cluster.cutOff(late);
    await stack.pass(60);
    expect(stack.awake).toEqual([late]);
    stack.sim.cluster.heal(late);
    stack.source.put(shortPlan);
    await stack.wake(0);
    await stack.pass(60);
    expect(stack.runs()).toEqual([]);
    await stack.wake(30);
    expect(stack.runs()).toEqual([3]);
  });
});

describe('an upload to a stack without idleMinutes', () => {
  async function uploadWithout(stopped: readonly string[], notes = {}): Promise<Stack> {
    const stack = new Stack(undefined);
    Object.assign(stack.source.ofStack, notes);
    stack.source.put(shortPlan);
    await stack.pass(60);
    for (const id of stopped) stack.kill(id);
    await stack.pass(40);
    stack.source.put(shortPlan);
    await stack.pass(10);
    return stack;
  }

  it('waits for machines that boot minutes apart, and names them', async () => {
    const stack = await uploadWithout(all);
    await stack.wake(240);
    expect(stack.runs()).toEqual([3, 3]);
    expect(stack.records().find(({ state }) => state === 'queued')?.message).toContain('(n2)');
  });

  it('runs without a machine that has not booted after five minutes', async () => {
    const stack = await uploadWithout(all);
    for (const id of ['n0', 'n1']) stack.restart(id);
    await stack.pass(320);
    expect(stack.runs()).toEqual([3, 2]);
  });

  it('waits for a single stopped machine only if the uploader starts it', async () => {
    expect((await uploadWithout(['n2'])).runs()).toEqual([3, 2]);
    const stack = await uploadWithout(['n2'], { startsMachines: true });
    await stack.pass(120);
    await stack.wake(20);
    expect(stack.runs()).toEqual([3, 3]);
  });
});
