import { expect, test } from 'vitest';
import { parseJsonPath } from '../../../../../node/src/load/plan/values/json-path.ts';

test.each([
  '$',
  '$.a[0].b',
  "$..['a b']",
  '$[?@.price < 10]',
  '$[?length(@.a) > 1]',
  "$.a[?@.id == '${id}']",
  '$[${at}]',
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
  ['$[?(@.a]', 'is not a valid JSONPath'],
])('%j is refused: %s', (text, reason) => {
  expect(parseJsonPath(text)).toEqual({ ok: false, message: expect.stringContaining(reason) as string });
});

test.each(["$.a[?match(@.b, '(a+)+')]", '$[?!(length(@.a) > 1 && search(@.b, @.c))]'])(
  '%s is refused: its regular expression would run in a backtracking engine',
  (text) => {
    const parsed = parseJsonPath(text);
    expect(parsed.ok ? '' : parsed.message).toMatch(/calls (match|search)\(\).*use a bodyMatches/);
  },
);

test("names and strings may look like a call: $['match('][?@.a == 'search(']", () => {
  expect(parseJsonPath("$['match('][?@.a == 'search(']").ok).toBe(true);
});

test('a JSONPath that would take the parser minutes is refused at once', () => {
  const parsed = parseJsonPath(`$[?${'count('.repeat(20)}@.a]`);
  expect(parsed.ok ? '' : parsed.message).toContain('opening parentheses');
});
