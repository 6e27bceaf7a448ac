// Holds the sample workflows against the cases that a generated history would rarely meet.
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { Random } from '../world/random.ts';
import { GitHub, githubText, type Workflow } from './github.ts';
import { type Configuration, GitLab, gitlabText } from './gitlab.ts';
import { type Job, type Pipeline, Repository } from './repository.ts';
import { marker, type PlanChoices, planWith, serviceWith } from './service.ts';
import { StandIn } from './stand-in.ts';

describe.each([
  ['GitHub', GitHub],
  ['GitLab', GitLab],
])('on %s', (_, Platform) => {
  const plan = planWith();

  async function start(): Promise<{
    readonly repository: Repository;
    readonly run: (pipeline: Pipeline, slowness?: number, failedShare?: number) => Promise<Job>;
  }> {
    const [tutti, random] = [await StandIn.start(), new Random(1, 'workflows')];
    const repository = new Repository(new Platform(), { PATH: tutti.path });
    const run = (pipeline: Pipeline, slowness = 1, failedShare = 0): Promise<Job> => {
      tutti.site = serviceWith(random, slowness, failedShare);
      return repository.run(pipeline);
    };
    return { repository, run };
  }

  it('the cache stays small, and no number of passes that do not join the baseline pushes it out', async () => {
    const { repository, run } = await start();
    const push = async (choices: PlanChoices, slowness: number, failedShare = 0): Promise<Job> =>
      run(repository.push(planWith({ allowsFailures: true, ...choices }), 'Work'), slowness, failedShare);
    const passes = (): readonly string[] =>
      Object.keys(repository.platform.cached).filter((name) => name.includes('pass-'));
    for (let count = 0; count < 11; count++) expect((await push({}, 1)).code).toBe(0);
    const kept = passes();
    expect(kept).toHaveLength(10);
    expect((await push({ margin: 300 }, 2)).code).toBe(0);
    expect((await push({ margin: null }, 2)).code).toBe(0);
    expect((await push({}, 0.5, 0.3)).code).toBe(0);
    expect(passes()).toEqual(kept);
    const { code, log } = await push({}, 2);
    expect([code, log]).toEqual([99, expect.stringContaining('median of run-11, run-10, run-9, run-8, run-7')]);
  });

  it('repeating an old job does not undo a later acceptance', async () => {
    const { repository, run } = await start();
    const old = [repository.push(plan, `Begin ${marker}`), repository.push(plan, 'Work')];
    for (const pipeline of old) await run(pipeline);
    expect((await run(repository.push(plan, `Check passwords properly ${marker}`), 3)).code).toBe(0);
    for (const pipeline of old) expect((await run(pipeline)).code).toBe(0);
    expect((await run(repository.push(plan, 'Work'), 3)).code).toBe(0);
  });

  it('an acceptance counts although a later push got its turn first', async () => {
    const { repository, run } = await start();
    await run(repository.push(plan, 'Begin'));
    const wider = planWith({ margin: 300 });
    const [accepting, later] = [repository.push(wider, marker.toUpperCase()), repository.push(wider, 'Work')];
    for (const pipeline of [later, accepting]) expect((await run(pipeline, 3)).code).toBe(0);
    expect((await run(repository.push(wider, 'Work'), 7)).code).toBe(0);
  });

  it('titles and messages are only text, and only the whole marker accepts', async () => {
    const { repository, run } = await start();
    await run(repository.push(plan, 'Begin'));
    const text = `Don't "accept load test" $(exit 7) \`exit 7\`; exit 7`;
    for (const pipeline of [repository.request(plan, text), repository.push(plan, text)])
      expect((await run(pipeline, 3)).code).toBe(99);
    expect((await run(repository.request(plan, `${text} ${marker}`), 3)).code).toBe(0);
  });

  it('the marker replaces a damaged cache, which is no first run', async () => {
    const { repository, run } = await start();
    await run(repository.push(plan, 'Begin'));
    const { cached } = repository.platform;
    for (const name of Object.keys(cached)) Object.assign(cached, { [name]: '{' });
    expect(await run(repository.push(plan, 'Work'))).toMatchObject({ code: 104 });
    expect(await run(repository.push(plan, marker))).toMatchObject({ code: 0 });
    expect(await run(repository.push(plan, 'Work'), 3)).toMatchObject({ code: 99 });
  });
});

it('GitHub starts a job for a new title, queues every push, and writes no expression into a script', () => {
  const { on, concurrency, jobs } = parse(githubText) as Workflow;
  expect(on.pull_request.types).toEqual(['opened', 'synchronize', 'reopened', 'edited']);
  expect(concurrency).toEqual({ group: 'load-test-${{ github.ref }}', queue: 'max' });
  expect(jobs['load-test'].steps.filter(({ run }) => run?.includes('${{'))).toEqual([]);
});

it('GitLab runs the jobs of a branch in turn, and cancels none', () => {
  expect(parse(gitlabText) as Configuration).toMatchObject({
    workflow: { auto_cancel: { on_new_commit: 'interruptible' } },
    'load-test': { interruptible: false, resource_group: 'load-test-$CI_COMMIT_REF_SLUG' },
  });
});
