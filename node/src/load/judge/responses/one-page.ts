import { ownAddress, type StoredBins } from '../../measure/response-bins.ts';
import type { Scenario } from '../../plan/plan.ts';
import { otherAddresses, type StepResponses } from '../../result/schema/report.ts';
import { stretchesOf } from '../course/division.ts';
import { addressAssertion, isWhollyMasked } from './assertions.ts';
import {
  addressOf,
  type Bins,
  isOfOldRun,
  largestIn,
  readBins,
  shareIn,
  smallestIn,
  typicalBytes,
  typicalMs,
} from './bins.ts';
import { isSignInPage } from './names.ts';
import type { Difference } from './suspects.ts';
import { doubtTexts } from './sentences.ts';
import { type WrittenStep, writtenStepsOf } from './written-step.ts';

// Finds the steps of a journey that all end at one page, as they do at the sign-in page if the login fails.

export type JourneyStep = WrittenStep & StepResponses;

/** A step ends at a page if this share of its responses does. A pool of servers may lose only some sessions. */
const minShare = 0.2;
/** Two pages lead to the sign-in page of many a sound journey: the first, and the logout. */
const minPagesInPart = 3;
/** A sign-in page repeats the address that was asked for, so its size varies a little. */
const samePage = { factor: 1.2, plusBytes: 256 };

const troubleWord = /error|maint|sorry|denied|unavailable|expire|session|block|queue|wait|\b[45]\d\d\b/i;
/** Matches the paths that a sound site sends on to its start page. */
const entrance = /\/(?:index|default|home|start)(?:\.\w+)?\/$/i;

/** Returns the steps that were led to one page, and have no assertion about that. Pass only steps with responses. */
export function stepsAtOnePage<Step extends JourneyStep>(steps: readonly Step[]): ReadonlyMap<Step, Difference> {
  const found = new Map<Step, Difference>();
  const addresses = new Set(steps.flatMap(({ bins }) => bins.map(addressOf)));
  for (const address of addresses) {
    if (address === ownAddress || address === otherAddresses || isWhollyMasked(address)) continue;
    const there = ({ bins }: Step): Bins => bins.filter((bin) => addressOf(bin) === address);
    const shareOf = ({ bins }: Step, at: string): number => shareIn(bins, (bin) => addressOf(bin) === at);
    const isLed = (step: Step): boolean => shareOf(step, address) >= minShare;
    const staysThere = (step: Step): boolean => shareOf(step, ownAddress) >= minShare && mayAskFor(step, address);
    for (const stretch of stretchesOf(steps, (step) => isLed(step) || staysThere(step))) {
      // Forms lead back to a list all the time, so only the steps that asked for another page are evidence.
      const pages = stretch.filter((step) => isLed(step) && !step.isSubmission);
      const evidence = pages.filter((step) => isOfOldRun(step.bins) || !leadsOnTo(step, address));
      const asked = new Set(evidence.map((step) => step.path ?? step)).size;
      const refusedAt = stretch.findIndex((step) => step.isSubmission && step.path !== null && !isLed(step));
      const followsRefusal = refusedAt >= 0 && evidence.some((step) => stretch.indexOf(step) > refusedAt);
      const isSuspect = stretch.length === steps.length ? asked > 1 || followsRefusal : asked >= minPagesInPart;
      const all = pages.flatMap(there);
      if (!isSuspect || largestIn(all) > samePage.factor * smallestIn(all) + samePage.plusBytes) continue;
      for (const step of pages.filter(({ checked }) => checked === undefined))
        found.set(step, {
          code: 'steps_end_at_one_page',
          share: shareOf(step, address),
          address,
          bytes: typicalBytes(there(step)),
          timeMs: typicalMs(there(step)),
          assertion: addressAssertion(address, false),
          // Even a sign-in page is the right one for a journey's first step and for its logout.
          otherAssertion: addressAssertion(address, true),
        });
    }
  }
  return found;
}

/** Returns a sentence for each such page in one iteration. `binsOf` returns the response of a step, if it succeeded. */
export function doubtsAboutTrial(
  scenario: Scenario,
  binsOf: (row: number) => StoredBins | undefined,
): readonly string[] {
  const steps = writtenStepsOf(scenario).flatMap((step, row) => {
    const bins = binsOf(row);
    return step?.isOfIteration && bins ? { ...step, bins: readBins(bins), name: scenario.steps[row]!.name } : [];
  });
  const found = [...stepsAtOnePage(steps)].map(([{ name }, each]) => ({
    ...each,
    scenario: scenario.name,
    step: name,
  }));
  return doubtTexts(found, { scenarios: [scenario] });
}

/**
 * Returns whether a sound site leads from a step's path to an address: from `/` or `/login` to `/dashboard`, from `/docs` to
 * `/docs/intro`, or from `/cart/add` back to `/cart`.
 */
function leadsOnTo({ path }: JourneyStep, address: string): boolean {
  if (path === null || !address.startsWith('/') || isSignInPage(address) || troubleWord.test(address)) return false;
  const [from, to] = [path, address].map((each) => each.replace(/\/?$/, '/')) as [string, string];
  return to.startsWith(from) || (to !== '/' && from.startsWith(to)) || entrance.test(from) || isSignInPage(from);
}

/** The base URL may add a prefix to a step's path. A form often takes its address from the page before it. */
function mayAskFor({ path, isSubmission }: JourneyStep, address: string): boolean {
  if (path === null) return isSubmission === true;
  const [own, other] = [path, address].map((each) => each.replace(/\/$/, ''));
  return own === '' ? other === '' : other!.endsWith(own!);
}
