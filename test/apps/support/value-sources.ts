/** Every source of a value, with what each spelling must mean there. */

interface Case {
  readonly written: string;
  /** What arrives where a request has only text. */
  readonly text: string;
  /** What arrives in JSON, and what an expression sees. */
  readonly value: unknown;
  /** What arrives in JSON if the `${...}` has no quotes. */
  readonly unquoted: unknown;
}

const of = (written: string, value: unknown, text = written, unquoted = value): Case => ({
  written,
  value,
  text,
  unquoted,
});
const digits = '12345678901234567890';
const odd = `R&D + "ö" <a='b'>;#\\`;

const strings = [
  of(JSON.stringify(odd), odd, odd),
  of('""', '', ''),
  of('"True"', 'True', 'True'),
  of('"7"', '7', '7', 7),
];
const simple = [of('true', true), of('false', false), of('-7', -7), of('0.25', 0.25), ...strings];
const exact = [of('1.10', 1.1), of('1e3', 1000), of(digits, { digits })];
const compound = [of('null', null), of('[1,"a"]', [1, 'a']), of('{"a":[]}', { a: [] })];
const words = ['yes', 'off', 'tRue', '1_000', '2024-01-02'].map((word) => of(word, word));
const spelled = [of('True', true), of('FALSE', false), of('.5', 0.5)];
const codes = ['007', '+49', '0x1F', '0o17', '5.'].map((code) => of(code, code));

const ofJson = [...simple, ...exact, ...compound];
const ofVariables = [...spelled, ...simple, ...exact, ...words, ...codes];
const ofSet = [
  ...spelled.map(({ written, value }) => of(written, value, String(value))),
  ...codes,
  of(`+${digits}`, `+${digits}`),
  of('~', null, 'null'),
  ...ofJson,
  ...words,
];
const ofText = [
  ...[odd, 'TRUE', '007', '[1]'].map((text) => of(text, text)),
  ...[of('true', true), of('null', null), ...exact].map(({ text, value }) => of(text, text, text, value)),
];

/** The parts of a plan, and of its command, that give the variables their values. Texts are YAML. */
export interface Supply {
  readonly variables?: string;
  readonly profile?: string;
  readonly data?: string;
  readonly setup?: string;
  readonly steps?: readonly string[];
  /** Further keys of the scenario, and of the `include` that sends the values. */
  readonly scenario?: string;
  readonly include?: string;
  readonly files?: Readonly<Record<string, string>>;
  readonly args?: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
}

type Named = readonly (Case & { readonly name: string })[];

interface Source {
  readonly cases: readonly Case[];
  /** What precedes a name in `${...}`. */
  readonly prefix?: string;
  readonly supply: (cases: Named) => Supply;
}

const entries = (cases: Named, write = ({ written }: Named[number]): string => written): string =>
  cases.map((each) => `"${each.name}": ${write(each)}`).join(', ');
const byName = (cases: Named, folder = ''): Record<string, string> =>
  Object.fromEntries(cases.map(({ name, written }) => [folder + name, written]));
const extracting = (file: string, cases: Named, type: string, search: (each: Named[number]) => string): string =>
  `{request: {method: GET, path: /files/${file}}, extract: [${cases.map((each) => `{type: ${type}, name: ${each.name}, ${type}: ${search(each)}}`).join()}]}`;
const fromJson = (file: string, cases: Named): string => extracting(file, cases, 'jsonPath', ({ name }) => `$.${name}`);
const asXml = (cases: Named): string =>
  `<all>${cases.map(({ name, written }) => `<${name}>${written.replace('&', '&amp;').replace('<', '&lt;')}</${name}>`).join('')}</all>`;

export const sources: Readonly<Record<string, Source>> = {
  variable: { cases: ofVariables, supply: (cases) => ({ variables: entries(cases) }) },
  profile: {
    cases: ofVariables,
    supply: (cases) => ({ variables: entries(cases, () => 'other'), profile: entries(cases) }),
  },
  option: {
    cases: ofVariables,
    supply: (cases) => ({
      variables: entries(cases, ({ value }) =>
        typeof value === 'string' ? 'other' : typeof value === 'boolean' ? String(!value) : '0',
      ),
      args: cases.map(({ name, text }) => `--var=${name}=${text}`),
    }),
  },
  copy: {
    cases: ofVariables,
    supply: (cases) => ({
      include: `with: {${entries(cases, ({ name }) => `'\${${name.replace('copy', 'variable')}}'`)}}`,
    }),
  },
  row: { cases: ofVariables, prefix: 'rows.', supply: (cases) => ({ data: `rows: {rows: [{${entries(cases)}}]}` }) },
  set: { cases: ofSet, supply: (cases) => ({ steps: [`{set: {${entries(cases)}}}`] }) },
  with: { cases: ofSet, supply: (cases) => ({ include: `with: {${entries(cases)}}` }) },
  start: { cases: ofSet, supply: (cases) => ({ scenario: `onStart: [{set: {${entries(cases)}}}]` }) },
  default: {
    cases: ofSet,
    supply: (cases) => ({
      steps: [extracting('plan.yaml', cases, 'header', ({ written }) => `X-None, default: ${written}`)],
    }),
  },
  json: {
    cases: ofJson,
    supply: (cases) => ({ scenario: 'dataFile: {path: rows.json}', files: { 'rows.json': `[{${entries(cases)}}]` } }),
  },
  extracted: {
    cases: ofJson,
    supply: (cases) => ({ steps: [fromJson('a.json', cases)], files: { 'a.json': `{${entries(cases)}}` } }),
  },
  setup: {
    cases: ofJson,
    supply: (cases) => ({ setup: fromJson('b.json', cases), files: { 'b.json': `{${entries(cases)}}` } }),
  },
  element: {
    cases: [...simple, ...compound, of('1.10', 1.1, '1.1'), of(digits, { digits })],
    prefix: 'item.',
    supply: (cases) => ({
      steps: [`{set: {items: [{${entries(cases)}}]}}`],
      include: 'forEach: {in: items, as: item}',
    }),
  },
  code: {
    cases: [...simple, ...compound, of("'${variable0}'", true, 'true'), of(digits, digits, digits, { digits })],
    supply: (cases) => ({
      steps: cases.map(({ name, written }) => `{call: same, with: {value: ${written}}, as: ${name}}`),
    }),
  },
  csv: {
    cases: ofText,
    prefix: 'table.',
    supply: (cases) => ({
      data: 'table: {path: rows.csv}',
      files: {
        'rows.csv': `${cases.map(({ name }) => name).join()}\n${cases.map(({ written }) => `"${written.replaceAll('"', '""')}"`).join()}`,
      },
    }),
  },
  machine: {
    cases: ofText,
    prefix: 'env.',
    supply: (cases) => ({ environment: { ...byName(cases), PLAN_ENV: cases.map(({ name }) => name).join() } }),
  },
  file: { cases: ofText, prefix: 'secret.', supply: (cases) => ({ files: byName(cases, 'secrets/') }) },
  regex: {
    cases: ofText,
    supply: (cases) => ({
      steps: [extracting('a.txt', cases, 'regex', ({ name }) => `'${name}=(.*)'`)],
      files: { 'a.txt': cases.map(({ name, written }) => `${name}=${written}\n`).join('') },
    }),
  },
  css: {
    cases: ofText,
    supply: (cases) => ({
      steps: [extracting('a.html', cases, 'css', ({ name }) => name)],
      files: { 'a.html': asXml(cases) },
    }),
  },
  xpath: {
    cases: ofText,
    supply: (cases) => ({
      steps: [extracting('a.xml', cases, 'xpath', ({ name }) => `//${name}`)],
      files: { 'a.xml': asXml(cases) },
    }),
  },
};
