import { sum } from '../../../lib/sum.ts';
import { maxDistinct } from '../../measure/sent.ts';

/** Further draws would only make a certain result more certain. */
const maxDraws = 2_000;

/**
 * Returns whether `draws` choices among `choices` gave so few `different` values that chance is no explanation. Even
 * values that come in turn may repeat by chance, for example in a branch that only some iterations take. So two users
 * with the same of ten rows are no surprise, but three are. Values that are meant to be random need far more evidence.
 */
export function areTooFew(different: number, choices: number, draws: number, areRandom = false): boolean {
  if (different === 0 || different > maxDistinct || different >= Math.min(choices, draws)) return false;
  // For each number of different values, the chance that random draws have given exactly that many so far.
  const chances = new Float64Array(different + 1);
  chances[1] = 1;
  for (let draw = 1; draw < Math.min(draws, maxDraws); draw++)
    for (let seen = different; seen > 0; seen--)
      chances[seen] = (chances[seen]! * seen + chances[seen - 1]! * (choices - seen + 1)) / choices;
  return sum([...chances]) < (areRandom ? 1e-6 : 0.011);
}
