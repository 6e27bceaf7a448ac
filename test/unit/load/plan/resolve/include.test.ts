import { describe, expect, test } from 'vitest';
import { collectPlanFiles } from '../../../../../node/src/load/validate/collect-files.ts';
import { filesNamedIn } from '../../../../../node/src/load/plan/files/named-files.ts';
import type { Plan } from '../../../../../node/src/load/plan/plan.ts';
import { renameInCel, renameInTemplate } from '../../../../../node/src/load/syntax/local-names.ts';
import { minimal, planOf, refusalsOf } from '../a-plan.ts';

type Folder = Readonly<Record<string, string | Buffer>>;

/** Parses a plan whose second step, in line 10, is the first of `steps`. */
async function load(steps: readonly string[], folder: Folder = {}, rest = ''): Promise<Plan> {
  const text = `${minimal}${steps.map((step) => `      - ${step}\n`).join('')}${rest}`;
  const files = await collectPlanFiles((known) => filesNamedIn(text, known), {
    read: (path) => Promise.resolve(path in folder ? Buffer.from(folder[path]!) : null),
    summarize: () => Promise.resolve({ bytes: 1, sha256: '', tables: [] }),
  });
  return planOf(text, files);
}

const get = (path: string): string => `request: { method: GET, path: '${path}' }`;

test('included steps equal written ones in every list of steps', async () => {
  const step = "{ request: { method: POST, path: /a, json: { price: 1.50 } }, thinkTime: '${pause}' }";
  const planWith = (item: string): Promise<Plan> =>
    load(
      [item, `{ if: 'user > 1', steps: [${item}], else: [${item}] }`, `parallel: [${item}, ${item}]`],
      { 'a.yaml': `- ${step}` },
      `    onStart: [${item}]\n    finally: [${item}]\n    onStop: [${item}]\nsetup: [${item}]\nteardown: [${item}]\nvariables: { pause: 2 }`,
    );
  expect(await planWith('{ include: a.yaml }')).toEqual(await planWith(step));
});

test('paths are relative to the file that names them', async () => {
  const plan = await load(['include: flows/a.yaml', 'include: b.yaml'], {
    'b.yaml': `- ${get('/top')}`,
    'flows/a.yaml': '- include: b.yaml',
    'flows/b.yaml': [
      '- request: { method: PUT, path: /, bodyTemplate: ../bodies/t.xml, headers: { file: x } }',
      '- request: { method: PUT, path: /, bodyFile: p.bin }',
    ].join('\n'),
    'bodies/t.xml': '<id>${uuid}</id>',
    'flows/p.bin': 'bytes',
  });
  expect(plan.scenarios[0]!.steps.slice(1)).toMatchObject([
    { body: '<id>${uuid}</id>', headers: [{ name: 'file', value: 'x' }] },
    { content: { type: 'file' } },
    { path: '/top' },
  ]);
});

describe('with', () => {
  test('changes no variable of the scenario, and reaches figures, names and further files', async () => {
    const included = await load(
      ['set: { id: 1 }', "{ include: a.yaml, with: { id: '${id + 1}', n: 3, user: ada } }", get('/${id}/${user}')],
      {
        'a.yaml':
          "- { include: b.yaml, with: { id: '${id}0' }, if: id > 1, repeat: { times: '${n * 2}' } }\n- set: { id: 9 }",
        'b.yaml': `- { name: 'as \${user}', ${get('/${id}/${user}')}, extract: [{ type: cookie, name: id, cookie: id, keep: true }] }`,
      },
    );
    const request = `{ name: as ada, ${get('/${with2_id}/${with1_user}')}, extract: [{ type: cookie, name: with2_id, cookie: id, keep: true }] }`;
    const written = await load([
      'set: { id: 1 }',
      "set: { with1_id: '${id + 1}', with1_n: 3, with1_user: ada }",
      `{ if: with1_id > 1, repeat: { times: 6 }, steps: [{ set: { with2_id: '\${with1_id}0' } }, ${request}] }`,
      'set: { with1_id: 9 }',
      get('/${id}/${user}'),
    ]);
    expect(included).toEqual(written);
  });

  test('ends with the included steps', async () => {
    const plan = load(['{ include: a.yaml, with: { item: 1 } }', get('/${item}')], {
      'a.yaml': `- ${get('/${item}')}`,
    });
    await expect(plan).rejects.toThrow(/^plan.yaml:11:.* no earlier step of the scenario sets \$\{item\}; (?!.*item)/);
  });

  test('renames variables, and nothing else', () => {
    const rename = (name: string): string => (name === 'size' ? 'X' : name);
    expect(renameInCel(`size(size) + a.size + 'size' + vars.size + vars["size"] + ('size' in vars)`, rename)).toBe(
      `size(X) + a.size + 'size' + vars.X + vars["X"] + ('X' in vars)`,
    );
    expect(renameInTemplate('size $${size} ${size} ${env.size} ${"${size}" + size}', rename)).toBe(
      'size $${size} ${X} ${env.size} ${"${size}" + X}',
    );
    expect(renameInTemplate('\\$${size}', rename, true)).toBe('\\$${X}');
  });
});

test('a step that is included twice gets a number', async () => {
  const plan = await load(['include: a.yaml', 'include: ./a.yaml'], { 'a.yaml': `- { name: open, ${get('/')} }` });
  expect(plan.scenarios[0]!.steps.map(({ name }) => name)).toEqual(['Step 1', 'open', 'open (2)']);
});

const levels = (count: number, width: number): Folder =>
  Object.fromEntries(
    Array.from({ length: count + 1 }, (_, level) => [
      `${level}.yaml`,
      level === count ? `- ${get('/')}` : `- include: ${level + 1}.yaml\n`.repeat(width),
    ]),
  );

test.each<[string, Folder, string | RegExp]>([
  ['include: a.yaml', {}, 'plan.yaml:10:18 scenarios[0].steps[1].include: there is no such file'],
  ['include: f/a.yaml', { 'f/a.yaml': '\n- include: b.yaml' }, /^f\/a.yaml:2:12 \[0\].include: there is no such/],
  ['include: a.yaml', { 'a.yaml': '- a: [' }, /^a.yaml:1:.*\(from plan.yaml:10\)/],
  ['include: a.yaml', { 'a.yaml': '---' }, 'a.yaml:1:1: the file is empty'],
  ['include: a.yaml', { 'a.yaml': 'steps: []' }, 'a.yaml:1:1: expected a list of steps'],
  ['include: a.yaml', { 'a.yaml': Buffer.from('- name: é', 'latin1') }, 'this is not UTF-8'],
  ['include: a.yaml', { 'a.yaml': '- include: b.yaml', 'b.yaml': '- include: a.yaml' }, '(a.yaml > b.yaml > a.yaml)'],
  ['include: 0.yaml', levels(9, 1), 'more than 8 levels deep'],
  ['parallel: [include: a.yaml, include: a.yaml]', { 'a.yaml': `- ${get('/${x}')}` }, '1 problem in'],
  [
    'include: a.yaml',
    { 'a.yaml': '- request: { bodyTemplate: t }\n'.repeat(5), t: 'a'.repeat(1e6) },
    'more than 4 MiB',
  ],
  ['include: [a.yaml]', {}, 'expected the path of a file'],
  [`{ include: a.yaml, ${get('/')} }`, {}, 'request: cannot be combined with include'],
  ['with: { a: 1 }', {}, 'needs an "include"'],
  ['{ include: a.yaml, with: { nmae: 1 } }', { 'a.yaml': `- ${get('/')}` }, 'with.nmae: the included steps do not use'],
  [
    "{ include: a.yaml, with: { n: '${x}' } }",
    { 'a.yaml': `- ${get('/${n}')}` },
    'plan.yaml:10:40 scenarios[0].steps[1].with.n: no',
  ],
  [
    '{ include: a.yaml, with: { n: 1 } }',
    { 'a.yaml': `- ${get('/${n}')}\n- ${get('/${zzz}')}` },
    'a.yaml:2:35 [1].request.path: no',
  ],
  ['request: { method: PUT, path: /, bodyTemplate: t }', { t: 'a\r\nb ${x}' }, /^t:2:3: no earlier step/],
  ['request: { method: PUT, path: /, bodyTemplate: t }', { t: Buffer.alloc(5 << 20, 'a') }, 'the file is too large'],
  ['request: { method: PUT, path: /, body: a, bodyTemplate: t }', {}, 'bodyTemplate: cannot be combined with body'],
])('%s is refused (%#)', async (step, folder, message) => {
  await expect(load([step], folder)).rejects.toThrow(message);
});

test('includes that multiply are refused', { tags: 'long' }, async () => {
  await expect(load(['include: 0.yaml'], levels(6, 50))).rejects.toThrow(
    'with its files, the plan exceeds 50000 values',
  );
});

test.for([`{ ? ${'k'.repeat(900_000)} : 1 }`, `[0.${'1'.repeat(900_000)}]`])(
  'keys and digits count towards the size of a plan (%#)',
  { tags: 'long' },
  async (json) => {
    const step = `{ request: { method: POST, path: /, json: ${json} } }`;
    await expect(load(Array<string>(40).fill('include: a.yaml'), { 'a.yaml': `- ${step}` })).rejects.toThrow('32 MiB');
    await expect(load([`&a ${step}`, ...Array<string>(40).fill('*a')])).rejects.toThrow('32 MiB');
  },
);

const xml = (encoding: string): string => `<?xml version="1.0" encoding="${encoding}"?>\r\n<a>é \${user}</a>`;
const steps = '- name: "é"\n  request: { method: PUT, path: /, bodyTemplate: "t.xml" }\n';

test.each([
  ['a byte-order mark and CRLF', `\ufeff${steps.replaceAll('\n', '\r\n')}`, `\ufeff${xml('UTF-8')}`],
  ['UTF-16', Buffer.from(`\ufeff${steps}`, 'utf16le'), Buffer.from(`\ufeff${xml('UTF-16')}`, 'utf16le').swap16()],
  ['a declared code page', steps, Buffer.from(xml('ISO-8859-1'), 'latin1')],
  ['a byte-order mark and another declaration', steps, `\ufeff${xml('ISO-8859-1')}`],
  ['UTF-8 that declares UTF-16, as .NET writes it', steps, xml('utf-16')],
  ['UTF-8 with an unknown declaration', steps, xml('ISO8859_1')],
  ['pasted quotes and spaces', steps.replaceAll(' ', '\u00a0').replaceAll(/"(.*?)"/g, '“$1”'), xml('UTF-8')],
])('files may have %s', async (_kind, included, template) => {
  const plan = await load(['include: a.yaml'], { 'a.yaml': included, 't.xml': template });
  expect(plan.scenarios[0]!.steps[1]).toMatchObject({ name: 'é', body: xml('UTF-8') });
});

test('a declared code page also counts for bytes that are valid UTF-8', async () => {
  const plan = await load(['include: a.yaml'], { 'a.yaml': steps, 't.xml': xml('windows-1252') });
  expect(plan.scenarios[0]!.steps[1]).toMatchObject({ body: xml('UTF-8').replace('é', 'Ã©') });
});

test.each([
  ['<a>${uuid}</a>', 1],
  ['${randomInt(1, 2)}', 1],
  ['echo ${HOME}', 0],
])('a bodyFile with %s has %i problems', (content, count) => {
  const text = `${minimal}      - request: { method: PUT, path: /, bodyFile: t }`;
  const refusals = refusalsOf(text, { t: Buffer.from(content).toString('base64') });
  expect(refusals.filter((each) => each.includes('"bodyTemplate"'))).toHaveLength(count);
});
