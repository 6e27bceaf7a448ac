import { mkdirSync, writeFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { expectCompleted } from '../e2e/support/completed-run.ts';
import { tutti } from '../e2e/support/tutti.ts';
import { availableOrSkip } from '../support/available.ts';
import { buildTimeoutMs } from '../support/go-build.ts';
import { freePorts } from '../support/ports.ts';
import { Sandbox } from './support/application.ts';
import { pythonFor } from './support/install.ts';
import { sources, type Supply } from './support/value-sources.ts';

const table = Object.entries(sources).map(([source, { cases: unnamed, prefix = '', supply }]) => {
  const cases = unnamed.map((each, at) => ({ ...each, name: `${source}${at}`, variable: `${prefix}${source}${at}` }));
  return { source, cases, ...supply(cases) };
});
type Row = (typeof table)[number];

const post = (path: string, more = ''): string => `{request: {method: POST, path: '/${path}', ${more}}}`;

/** Returns the steps that send all values of a source to every place. */
function stepsOf({ source, cases }: Row): string {
  const templates = cases.map(({ variable }) => `\${${variable}}`);
  // A step fails if it would send null or a list as text, unless it asks for JSON.
  const texts = cases.map(({ value, variable }, at) =>
    value === null || Array.isArray(value) ? `\${toJson(${variable})}` : templates[at]!,
  );
  // A column with the text True needs its quotes in JSON.
  const bare = cases.map(({ value }, at) =>
    ['row', 'json', 'csv'].includes(source) && (value === 'True' || value === 'TRUE')
      ? `'${templates[at]!}'`
      : templates[at]!,
  );
  const fields = (prefix = ''): string => cases.map(({ name }, at) => `${prefix}${name}: '${texts[at]!}'`).join();
  const { variable: flag, value } = cases.find(({ unquoted }) => unquoted === true)!;
  return `
- ${post(`${source}/path/${texts.join('/')}`).replace('{', '{name: path, ')}
- ${post(`${source}/query`, `queryParams: {${fields()}}`)}
- ${post(`${source}/header`, `headers: {${fields('X-')}}`)}
- ${post(`${source}/form`, `form: {${fields()}}`)}
- ${post(`${source}/multipart`, `multipart: [${cases.map(({ name }, at) => `{name: ${name}, value: '${texts[at]!}'}`).join()}]`)}
- ${post(`${source}/body`, `body: '${templates.join('/')}'`)}
- {if: ${value === true ? flag : `bool(${flag})`} != true, request: {method: DELETE, path: /${source}/guarded}}
- request:
    method: POST
    path: /${source}/json
    json:
      quoted: ${JSON.stringify(templates)}
      inText: ${JSON.stringify(templates.map((each) => `(${each})`))}
      computed: \${[${cases.map(({ variable }) => variable).join()}]}
      unquoted:${bare.map((each) => `\n        - ${each}`).join('')}
`;
}

function expectedOf({ source, cases }: Row): object {
  const [texts, values] = [cases.map(({ text }) => text), cases.map(({ value }) => value)];
  const fields = Object.fromEntries(cases.map(({ name, text }) => [name, [text]]));
  // The field of an element is an expression, which keeps its type with or without quotes.
  const unquoted = source === 'element' ? values : cases.map((each) => each.unquoted);
  const json = { quoted: values, inText: texts.map((text) => `(${text})`), computed: values, unquoted };
  return { path: texts, query: fields, header: fields, form: fields, multipart: fields, body: texts, json };
}

const many = Array.from({ length: 2000 }, (_, at) => String(at));
const lists = `{"mixed": [12345678901234567890, 1.10, "R&D ö", true, {"a": [1]}], "many": [${many.join()}]}`;
const repeated = { none: '${[]}', mixed: '${mixed}', many: '${many}', split: '${"a,b".split(",")}' };
const listFields = `{${Object.entries(repeated)
  .map(([name, list]) => `${name}: {each: '${list}'}`)
  .join()}, written: [True, 007]}`;
const listParts = Object.entries(repeated).map(([name, list]) => `{name: ${name}, each: '${list}'}`);
const elements = { mixed: ['12345678901234567890', '1.10', 'R&D ö', 'true', '{"a":[1]}'], many, split: ['a', 'b'] };

const supplied = (key: keyof Supply & ('variables' | 'profile' | 'data' | 'setup')): string =>
  table.flatMap((row) => row[key] ?? []).join();
const once = 'load: {model: concurrent, users: 1, iterations: 1}';
const scenarioOf = ({ source, steps = [], include = '', scenario = '' }: Row): string =>
  `  - {name: ${source}, ${once}, steps: [${[...steps, `{include: ${source}.yaml, ${include}}`].join()}], ${scenario}}`;

const planFor = (url: string): string => `
version: '1.0'
config: {baseUrl: '${url}', timeout: 2m}
code: same.ts
variables: {${supplied('variables')}}
profiles: {chosen: {${supplied('profile')}}}
data: {${supplied('data')}}
setup: [${supplied('setup')}]
scenarios:
${table.map(scenarioOf).join('\n')}
  - name: lists
    ${once}
    auth: {type: oauth2, tokenUrl: /token/form, clientId: a, clientSecret: a-secret, form: ${listFields}}
    steps:
      - request: {method: GET, path: /files/lists.json}
        extract:
          - {type: jsonPath, name: mixed, jsonPath: $.mixed}
          - {type: jsonPath, name: many, jsonPath: '$.many[*]', pick: all}
      - ${post('lists/query', `queryParams: ${listFields}`)}
      - ${post('lists/form', `form: ${listFields}`)}
      - ${post('lists/multipart', `multipart: [${listParts.join()}]`)}
`;

it(
  'Django reads each value alike, from every source and in every place',
  { timeout: buildTimeoutMs },
  async (context) => {
    const sandbox = new Sandbox((await freePorts(1))[0]!);
    onTestFinished(() => sandbox.remove());
    const python = await availableOrSkip(context, () => pythonFor('django', 'examples'));
    const command = [
      python,
      '-B',
      'test/apps/django/parsed.py',
      'runserver',
      '--noreload',
      `127.0.0.1:${sandbox.port}`,
    ];
    sandbox.serve('django', command, { FILES: sandbox.folder });
    const write = (files: Readonly<Record<string, string>>): void =>
      Object.entries(files).forEach(([name, text]) => writeFileSync(sandbox.path(name), text));
    mkdirSync(sandbox.path('secrets'));
    write({
      'plan.yaml': planFor(sandbox.url),
      'lists.json': lists,
      'same.ts': 'export const same = ({ value }) => value;',
    });
    for (const row of table) write({ ...row.files, [`${row.source}.yaml`]: stepsOf(row) });
    await sandbox.untilServing('/seen');

    const options = ['--profile=chosen', '--allow-code', '--json', '--metrics-addr=none', '--generators=1'];
    const report = expectCompleted(
      await tutti(['run', sandbox.path('plan.yaml'), ...options, ...table.flatMap(({ args = [] }) => args)], {
        ...Object.fromEntries(table.flatMap(({ environment = {} }) => Object.entries(environment))),
        PLAN_SECRETS_DIR: sandbox.path('secrets'),
      }),
    );

    const fields = { ...elements, written: ['True', '007'] };
    expect(await (await fetch(`${sandbox.url}/seen`)).json()).toEqual({
      ...Object.fromEntries(table.map((row) => [row.source, expectedOf(row)])),
      lists: { query: fields, form: fields, multipart: elements },
      token: { form: { ...fields, grant_type: ['client_credentials'] } },
    });
    expect(report.totals.failedRequests).toBe(0);
  },
);
