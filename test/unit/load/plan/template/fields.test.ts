import { expect, it } from 'vitest';
import { stepKinds } from '../../../../../node/src/load/plan/kinds/kinds.ts';
import { parsePlan } from '../../../../../node/src/load/plan/parse.ts';
import { writtenKeys } from '../../../../../node/src/load/plan/draft/written-fields.ts';
import { annotatedSchema, type JsonSchema } from '../../../../../node/src/load/plan/schema/json-schema.ts';
import { secretsIn } from '../../../../../node/src/load/plan/secrets.ts';
import { planOrThrow } from '../../../../../node/src/load/validate/check-plan.ts';
import { variableUses } from '../../../../../node/src/load/validate/variable-uses.ts';

const planWith = (steps: string): string => `config: { baseUrl: 'http://127.0.0.1:1' }
load: { model: concurrent, users: 1, duration: 1s }
metrics: { span: { type: time } }
variables: { start: 1, end: 2 }
scenarios:
- name: all
  steps:${steps}`;

/** Each `@` stands for a variable of its own. */
const everyField = planWith(`
  - websocket:
      path: '/\${@}'
      queryParams: { q: '\${@}' }
      headers: { A: '\${@}' }
      subprotocols: ['\${@}']
      reply: [{ when: '@ == ""', text: '\${@}' }, { when: 'true', json: { '\${@}': '\${@}' } }]
      heartbeat: { every: 1s, base64: '\${@}' }
      onMessage: [{ when: '@ == ""', record: { span: 'size(@)' } }]
    steps:
    - send: { json: ['\${@}'] }
    - receive: { until: '@ == ""' }
  - grpc:
      url: 'http://\${@}'
      method: a.B/C
      metadata: { a: '\${@}' }
      reflectMetadata: { a: '\${@}' }
      message: { a: '\${@}' }
      until: '@ == ""'
  - request: { method: POST, path: /, multipart: [{ name: '\${@}', value: '\${@}', filename: '\${@}' }] }
    stream: { format: sse, until: '@ == ""', where: '@ == ""' }
  - request: { method: POST, path: '/\${@}', queryParams: { q: ['\${@}'] }, form: { '\${@}': { each: '\${@}' } } }
    extract:
    - { type: regex, name: a, regex: '\\$\${@}', default: { '\${@}': 1 } }
    - { type: css, name: b, css: '#\${@}' }
    - { type: xpath, name: c, xpath: '//a[.="\${@}"]' }
    assertions:
    - { type: xpath, path: '//a[.="\${@}"]', expected: '\${@}' }
    - { type: expression, expect: '@ == ""' }
    thinkTime: '\${@}'
  - { if: '@ == ""', request: { method: '\${@}', path: /, headers: { A: '\${@}' }, body: '\${@}' } }
  - { forEach: { in: '[@]', as: d }, steps: [{ set: { e: '\${@}' } }] }`);

const count = everyField.split('@').length - 1;

function filled(nameAt: (at: number) => string): string {
  let at = 0;
  return everyField.replaceAll('@', () => nameAt(at++));
}

it('a plan reads the variable of each field', () => {
  const names = Array.from({ length: count }, (_, at) => `env.V${at}`);
  const plan = planOrThrow(parsePlan(filled((at) => names[at]!)));
  expect(secretsIn(plan).toSorted()).toEqual(names.toSorted());
});

it('the rules find an unknown variable in each field', () => {
  const parsed = parsePlan(filled((at) => `unknown${at}x`));
  const found = parsed.ok ? [] : parsed.problems.map(({ message }) => /unknown\d+x/.exec(message)?.[0]);
  expect(new Set(found)).toEqual(new Set(Array.from({ length: count }, (_, at) => `unknown${at}x`)));
});

it('the declarations name the keys of a step that the manual calls templates, and no key that a step lacks', () => {
  const keysOf = (schema: JsonSchema, path: string): readonly (readonly [string, string])[] => [
    ...[schema.items ?? [], schema.oneOf ?? [], schema.anyOf ?? []].flat().flatMap((each) => keysOf(each, path)),
    ...Object.entries(schema.properties ?? {})
      .filter(([key]) => !['steps', 'else', 'parallel'].includes(key))
      .flatMap(([key, inner]) => [[path + key, inner.description ?? ''] as const, ...keysOf(inner, `${path}${key}.`)]),
  ];
  const offered = keysOf(annotatedSchema().properties!['setup']!, '');
  const declared = writtenKeys.map(({ keys }) => keys.join('.'));
  expect(declared.filter((key) => !offered.some(([each]) => each === key))).toEqual([]);
  const templates = offered.filter(([, text]) => /\bTemplates?\.|are templates/.test(text)).map(([key]) => key);
  // The values of `set` see each other, so a rule of its own checks them.
  expect(templates.filter((key) => !declared.includes(key))).toEqual(['set']);
});

it('a header of a step stands in `headers`, where masks and warnings find its name', () => {
  const withPlace = (tree: unknown, path: string): readonly string[] =>
    typeof tree === 'object' && tree !== null
      ? Object.entries(tree).flatMap(([key, inner]) => withPlace(inner, `${path}.${key}`))
      : tree === 'header'
        ? [path]
        : [];
  const found = Object.values(stepKinds).flatMap(({ fields }) => withPlace(fields, ''));
  expect(new Set(found), 'see "A field of a step" in CONTRIBUTING.md').toEqual(new Set(['.headers.value.place']));
});

it('a hyphen in an expression without braces subtracts', () => {
  const plan = planOrThrow(parsePlan(planWith(' [{ request: { path: / }, record: { span: end-start } }]')));
  expect(variableUses(plan)[0]!.all[0]!.reads).toEqual(['end', 'start']);
});
