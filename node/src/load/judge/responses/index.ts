/** Finds the steps that may have got the wrong page. */

export { byAddress, readBins } from './bins.ts';
export { changesOf, type ObservedStep } from './changes.ts';
export { doubtText } from './names.ts';
export { stepsAtOnePage } from './one-page.ts';
export { writtenStepsOf } from './written-step.ts';
