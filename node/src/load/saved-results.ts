/** Results as files: writing them, reading those of any release, and keeping a history. */

export { History, type HistoryLimits } from './history/history.ts';
export { readResult, unreadableResult } from './history/read-result.ts';
export { jsonInSlices, maxResultBytes } from './history/result-json.ts';
