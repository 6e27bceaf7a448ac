import { expect, test } from 'vitest';
import { checkPlanHere } from '../../../../../node/src/load/validate/check-plan.ts';
import { parseJsonPath } from '../../../../../node/src/load/syntax/values/json-path.ts';

test.each([
  '$',
  '$.a[0].b',
  "$..['a b']",
  '$[?@.price < 10]',
  '$[?length(@.a) > 1]',
  "$.a[?@.id == '${id}']",
  '$[${at}]',
  '$[?!(length(@.a) > 1 && search(@.b, @.c))]',
])('%s is a JSONPath', (text) => {
  expect(parseJsonPath(text)).toEqual({ ok: true, value: text });
});

test.each([
  ['$.headers.User-Agent', "$.headers['User-Agent']"],
  ['$..a-b-.c', "$..['a-b-'].c"],
  ["$['x.a-b'].y-z", "$['x.a-b']['y-z']"],
  ["$[?@.a-b == 'c.d-e'].f", "$[?@['a-b'] == 'c.d-e'].f"],
  ['$.a[1:-1]', '$.a[1:-1]'],
  ['$[?@.a>-1.5e-3]', '$[?@.a>-1.5e-3]'],
])('%s means %s', (text, path) => {
  expect(parseJsonPath(text)).toEqual({ ok: true, value: path });
});

test.each([
  ['', 'starts with $'],
  ['a', 'starts with $'],
  ['$.', 'ends too early'],
  ['$.a b', "at character 5; write an index as [0], a name with special characters as ['a b']"],
  ['$.items.0.id', 'write an index as [0]'],
  ['$[?@.* == 1]', 'at character 8'],
  ['$[?true]', 'is not a valid JSONPath'],
  ["$['\\ud800']", 'is not a valid JSONPath'],
  ['$[?match(@.a)]', 'has the wrong arguments for match()'],
  ["$[?search(@.a, 'b') == true]", 'write the call alone'],
  ["$[?search(@.a, '(b')]", 'has a pattern that is not a valid RE2'],
  ['$[?(@.a]', 'is not a valid JSONPath'],
])('%j is refused: %s', (text, reason) => {
  expect(parseJsonPath(text)).toEqual({ ok: false, message: expect.stringContaining(reason) as string });
});

test("names and strings may look like a call: $['match('][?@.a == 'search(']", () => {
  expect(parseJsonPath("$['match('][?@.a == 'search(']").ok).toBe(true);
});

test.each([
  [100, 'count(', 'it ends too early'],
  [330, '@[?', 'it ends too early'],
  [990, '(', 'more than 100 opening parentheses'],
])('a path that opens %i times with %s is refused', (times, opening, reason) => {
  const parsed = parseJsonPath(`$[?${opening.repeat(times)}`);
  expect(parsed.ok ? '' : parsed.message).toContain(reason);
});

function planWith(path: string) {
  const step = { name: 'list', request: { method: 'GET', path: '/' }, assertions: [{ type: 'jsonPath', path }] };
  const config = { baseUrl: 'http://127.0.0.1', duration: '10s' };
  const load = { model: 'rps', target: 1 };
  return checkPlanHere(JSON.stringify({ version: '1.0', config, load, scenarios: [{ name: 'a', steps: [step] }] }));
}

test.each([
  ['$[?lenght(@.a) > 0]', 'there is no function lenght()'],
  ['$[?@.b && !length(@.a)]', 'length() is not a condition'],
  ['$[?@[?length(@.*) > 0]]', 'length() takes one value'],
  ['$[?count(1) > 0]', 'count() takes one query'],
  ['$[:9007199254740992]', 'an index is too large'],
])('%s is refused: %s', async (path, mistake) => {
  await expect(planWith(path)).rejects.toThrow(mistake);
});

test.each(["$[?match(@.a, 'b')]", "$[?@.a == 'match(' && count(@.*) > length(value(@..b))]"])(
  '%s is accepted',
  async (path) => {
    expect((await planWith(path)).warnings).toBeUndefined();
  },
);
