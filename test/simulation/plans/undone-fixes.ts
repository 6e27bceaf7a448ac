import type { Edit } from '../../support/edited-sources.ts';

const undone = (...[file, text, replacement]: Edit) => ({
  edits: [[`node/src/load/${file}`, text, replacement] as const],
});

/** Earlier faults in what plans send, each with the edits that bring it back. */
export const undoneFixes: Readonly<Record<string, { readonly edits: readonly Edit[] }>> = {
  'capital-true-is-text': undone(
    'plan/build/values.ts',
    "spellsQuantity(text) : typeof value === 'boolean'",
    "spellsQuantity(text) : text === 'true' || text === 'false'",
  ),
  'rows-give-invalid-json': undone(
    'generator/scenario/values/json-template.ts',
    'if (isJson) return jsonSpelling(text);',
    'if (isJson) return /^[+\\d]/.test(text) ? text : jsonSpelling(text);',
  ),
  'third-and-is-or': undone(
    'syntax/values/json-path-parser.ts',
    'const operands = this.#list(operator, operand);',
    "$& if (operands.length > 2) operands.push({ type: 'or', operands: operands.splice(1) });",
  ),
  'users-share-accounts': undone('generator/engine/rows/row-needs.ts', "isPerUser || strategy === 'unique'", 'true'),
  'prepared-sessions-are-shared': undone(
    'generator/scenario/users/logins.ts',
    '(row) => preparesSession(own, row, all)',
    '() => false',
  ),
  'think-time-skips-logout': undone('generator/scenario/runner.ts', 'this.timeLeft = timeLeft;', ''),
  'pick-misses-matches': undone(
    'generator/scenario/response/extractor.ts',
    'utf8, takesAll ? Infinity : 1',
    'utf8, takesAll ? 10_000 : 1',
  ),
  'scenarios-are-drawn': undone(
    'schedule/choose-scenario.ts',
    'const hand = this.#deck.handOf(iteration);',
    'const hand = this.#deck.handOf(Math.imul(iteration + 1, 0x9e3779b1) ** 2 % 1_000_003);',
  ),
  'logins-share-a-session': undone(
    'generator/scenario/users/logins.ts',
    'if (logins.length === 0) return null;',
    'return null;',
  ),
  // Each user has its own stripe of the rows.
  'unique-rows-need-a-reserve': undone(
    'generator/engine/rows/row-picker.ts',
    'if (pool !== null) return () => undefined;',
    'if (pool !== null && isClosed && source.schedules.length === 1 && !source.hasFurtherRows) { const taken = []; return ({ user, iteration }) => within(((taken[user] ??= new Set()).add(iteration).size - 1) * workers + user); } $&',
  ),
};
