/** Results as files: writing them, reading those of any release, keeping a history, and using one as a baseline. */

export { History, type HistoryLimits } from './history/history.ts';
export { readResult, unreadableResult } from './history/read-result.ts';
export { jsonInSlices, maxResultBytes } from './history/result-json.ts';
export { baselineValue, limitFrom } from './judge/thresholds/baseline.ts';
