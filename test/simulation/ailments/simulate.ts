// Scores what tutti says about simulated targets. Tune only with seeds below 500,000; the tests use higher ones.
//   scripts/with-node test/simulation/ailments/simulate.ts [--capacity | --stories] --from 0 --seeds 200
//   scripts/with-node test/simulation/ailments/simulate.ts [--capacity | --stories] --seed 17
import { parseArgs } from 'node:util';
import { viewOf } from './checker/view.ts';
import { drawBottleneck, scoreCapacity, searchCapacity } from './mechanisms/capacity.ts';
import { reportOf, simulateSeed, simulateStory } from './mechanisms/run-seed.ts';
import { faultsOf, type Mark, score, totalsOf } from './mechanisms/score.ts';

const { values } = parseArgs({
  options: {
    from: { type: 'string', default: '0' },
    seeds: { type: 'string', default: '100' },
    seed: { type: 'string' },
    capacity: { type: 'boolean' },
    stories: { type: 'boolean' },
  },
});
const isDetailed = values.seed !== undefined;
const print = (lines: readonly string[]): void => lines.forEach((line) => process.stdout.write(`${line}\n`));

function markRun(seed: number): readonly Mark[] {
  const simulated = values.stories ? simulateStory(seed) : simulateSeed(seed);
  const [{ log, run }, report] = [simulated, reportOf(simulated)];
  const { troubles, ...rest } = run;
  if (isDetailed)
    print([
      ...[rest, ...troubles].map((each) => JSON.stringify(each)),
      ...viewOf(
        report,
        log,
        troubles.flatMap(({ step }) => (step ? `step:${step}` : [])),
      ),
    ]);
  return score(report, log, run);
}

async function markSearch(seed: number): Promise<readonly Mark[]> {
  const target = drawBottleneck(seed);
  const capacity = await searchCapacity(target);
  if (isDetailed)
    print([
      JSON.stringify(target),
      ...capacity.runs.map(
        (run) => `${run.purpose} ${run.ratePerSecond}/s for ${run.sentMs / 1_000} s: ${run.result} ${run.reason ?? ''}`,
      ),
    ]);
  return scoreCapacity(capacity, target);
}

const all: Mark[] = [];
for (let at = 0; at < (isDetailed ? 1 : Number(values.seeds)); at++) {
  const seed = Number(values.seed ?? values.from) + at;
  const marks = values.capacity ? await markSearch(seed) : markRun(seed);
  print(faultsOf(marks));
  all.push(...marks);
}
print(totalsOf(all));
