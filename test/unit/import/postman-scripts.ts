import fc from 'fast-check';

/** A response in which all values differ, so that a value tells where it came from. */
export const responses = fc
  .record({ a: fc.boolean(), b: fc.boolean(), ok: fc.boolean() })
  .map(({ a, b, ok }) => ({ ...(a && { a: 'A' }), ...(b && { b: 'B' }), ok, user: { id: 'U' }, list: ['L0', 'L1'] }));

const part = fc.constantFrom(
  'r.a',
  'r.b',
  'r.user.id',
  'r["user"].id',
  '(r.user || {}).id',
  'r.list[0]',
  'id',
  'id',
  '"text"',
);
const condition = fc.constantFrom('r.a', '!r.b', 'r.ok', 'pm.response.code === 200');
const value = fc.oneof(
  { arbitrary: part, weight: 5 },
  { arbitrary: fc.tuple(part, fc.constantFrom('||', '??', '&&'), part).map((all) => all.join(' ')), weight: 1 },
  { arbitrary: fc.tuple(condition, part, part).map(([when, one, other]) => `${when} ? ${one} : ${other}`), weight: 1 },
);
const name = fc.constantFrom('x', 'y');
const set = fc.tuple(name, value).map(([key, text]) => `pm.environment.set("${key}", ${text});`);

const { statements } = fc.letrec<{ statement: string; statements: string }>((tie) => ({
  statements: fc.array(tie('statement'), { minLength: 1, maxLength: 3 }).map((all) => all.join('\n')),
  statement: fc.oneof(
    { maxDepth: 2 },
    set,
    set,
    value.map((text) => `id = ${text};`),
    fc.constantFrom(
      'r.list.reverse();',
      'r.user.id = "new";',
      'id += "1";',
      '({ b: id = "none" } = r);',
      'if (!r.ok) return;',
    ),
    fc
      .tuple(condition, tie('statements'), tie('statements'), fc.nat(7))
      .map(
        ([when, one, other, form]) =>
          [
            `if (${when}) { ${one} }`,
            `if (${when}) { ${one} } else { ${other} }`,
            `pm.test("t", function () { ${one} });`,
            `pm.test("t", () => { var id = r.b; ${one} });`,
            `{ let id = r.list[1]; ${one} }`,
            `try { ${one} if (${when}) throw 1; } catch (e) { ${other} }`,
            `r.list.forEach(() => { ${one} });`,
            `switch (r.ok) { case true: ${one} }`,
          ][form]!,
      ),
  ),
}));

/** Draws test scripts that set the variables x and y from a response. */
export const scripts = statements.map((text) => `const r = pm.response.json();\nlet id = r.user.id;\n${text}`);
