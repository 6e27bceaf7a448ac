/** What the judge says about one result. The live page loads all of this, so it must stay small. */

// Whether the run passed.
export { isLimitedByTarget } from './judge/blame.ts';
export { isTotalFailure } from './figures/total-failure.ts';
export { exitCodeOf } from './judge/exit-code.ts';
export { isDoubtful, verdictText } from './judge/findings/verdict-text.ts';

// What a reader is told first: a headline, and the notes below it.
export { courseTexts, type Headline, headlineOf, headlineText } from './judge/findings/headline.ts';
export { type Overview, overviewOf, reasonsBeyondHeadline } from './judge/findings/overview.ts';
export { totalFailure } from './judge/findings/failed-requests.ts';
export { teardownFailure } from './judge/findings/remarks.ts';

// What happened during the run, and which figures may mislead.
export { eventsOf, stalledMs, type TimelineEvent } from './judge/findings/stalls.ts';
export { outageAlert } from './judge/findings/outages.ts';
export { ownDelayNote, timeNotes } from './judge/findings/time-notes.ts';
export { doubtText, isSignInPage, stepsWords } from './judge/responses/names.ts';
