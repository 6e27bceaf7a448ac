import { readdirSync } from 'node:fs';
import { parse as parseCsv } from 'csv-parse/sync';
import { DomUtils, parseDocument } from 'htmlparser2';
import { describe, expect, it } from 'vitest';
import { visibleJson } from '../../../node/src/lib/escape/json.ts';
import { visibleLines, visibleText } from '../../../node/src/lib/escape/terminal.ts';
import { formatLogLine } from '../../../node/src/lib/log-line.ts';
import { buildReport } from '../../../node/src/load/aggregate/build-report.ts';
import { renderAs } from '../../../node/src/report/render.ts';
import { renderMetrics } from '../../../node/src/report/metrics/prometheus.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { renderReport } from '../../../node/src/report/text/render-report.ts';
import { input, measured, node } from '../load/result/sample.ts';

/** What a plan, a peer or a file may be called. Add every name that ever did harm. */
const names = {
  'that clears the screen': '\u001b[2J\u001b[H',
  'that sets the title of the window': '\u001b]0;title\u0007',
  'with a control sequence of one byte': '\u009b31m',
  'that overwrites its line': 'shop\rVALID: the load was sent as planned',
  'that forges a verdict': 'shop\n\nVALID: the load was sent as planned, and all measurements arrived',
  'with the separators of Unicode': 'a\u2028b\u2029c\u0085d',
  'that runs backwards': 'a\u202egnp.exe\u2066\u200f',
  'with half of a character': 'a\ud83d',
  'that is not allowed in XML': 'a\u0000\uffff',
  'that looks like an escape': 'C:\\new\\table \\u001b',
  'in quotes': `"a" 'b'`,
  'that adds a label': 'a",step="b"} 1\ntutti_requests_total{step="c',
  'that adds columns': 'a,b;c\td',
  'that is a formula': "=cmd|'/c calc'!A1",
  'that is a formula with a plus': '+1+1',
  'that is a formula with a minus': '-1+1',
  'that is a function': '@SUM(1)',
  'that is a wide formula': '\uff1d1+1',
  'that is a formula after a tab': '\t=1+1',
  'that is a formula after a semicolon': 'a;=1+1',
  'that is a formula after a blank': ' =1+1',
  'with the cells of a table': 'a | b',
  'with an escaped bar': 'a \\| <b>',
  'that is a code span': '`a` `` b`',
  'that refers to an issue': 'GH-1',
  'that is an emoji': 'a :smile:',
  'with formatting': '# a *b* _c_ `d` ~e~',
  'that is a link': '[a](https://shop.example) ![b](https://shop.example/c.png) https://shop.example www.shop.example',
  'that mentions someone': '@someone a@shop.example',
  'that is a script': '<script>alert(1)</script><img src=x onerror=alert(1)>',
  'that ends an element': 'a</testcase>]]>&lt;<!--',
  'of an object': '__proto__',
  'in other scripts': 'Käse 漢字 עברית 👩‍👩‍👧',
} as const;

/** A report in which every text that users and peers provide is `name`. */
function reportOf(name: string): RunReport {
  const plan = {
    scenarios: [
      { name, steps: [{ name }, { name: 'other' }] },
      { name: 'buy', steps: [{ name }] },
    ],
  };
  const { run } = input();
  const measurements = measured(10);
  measurements.scenarios[0]!.steps[0]!.extractionsFailed = 1;
  measurements.scenarios[0]!.steps[0]!.errors.set('tls_error', 1);
  measurements.scenarios[0]!.steps[0]!.errorReasons.set('tls_error', name);
  measurements.scenarios[0]!.steps[0]!.failedAssertions.set(0, { count: 1, example: name });
  return buildReport(
    input({
      plan,
      run: { ...run, id: name, submission: name, planName: name, tenant: name },
      regions: [{ region: name, measurements }],
      nodes: [node(name, {}, { region: name, state: 'lost', lost: { fromMs: 0, toMs: 1_000, arrivals: 10 } })],
      missing: [name],
      stripeChanges: [{ fromMs: 1_000, reason: `node ${name} is not connected` }],
      events: [{ atMs: 1_000, kind: 'nodeLost', text: `node ${name} is not connected` }],
    }),
  );
}

interface Output {
  /** The module of lib/escape that it uses. */
  readonly escape: string;
  readonly write: (name: string) => string | Promise<string>;
  /** Finds the name in the output as a reader of this format does. */
  readonly read: (output: string) => unknown;
  /** What the reader should find. */
  readonly expected: (name: string) => string;
}

/** Every format in which tutti writes names. A new format needs a row. */
const outputs: Readonly<Record<string, Output>> = {
  'the text report': {
    escape: 'terminal.ts',
    write: (name) => renderReport(reportOf(name), { color: false, width: 10_000 }),
    read: (output) => output.split('  ·  ', 1)[0],
    expected: visibleText,
  },
  'the verbose text report': {
    escape: 'terminal.ts',
    write: (name) => renderReport(reportOf(name), { color: false, width: 10_000, verbose: true }),
    read: (output) => output.split('  ·  ', 1)[0],
    expected: visibleText,
  },
  'a line of the log': {
    escape: 'terminal.ts',
    write: (name) => formatLogLine({ msg: 'lost', peer: name, node: name, run: name }),
    read: (output) => /^lost \(peer (.*)\) · node \1, \1$/.exec(output)?.[1],
    expected: visibleText,
  },
  JSON: {
    escape: 'json.ts',
    write: (name) => visibleJson(JSON.stringify(reportOf(name))),
    read: (output) => (JSON.parse(output) as RunReport).scenarios[0]!.steps[0]!.name,
    expected: (name) => name,
  },
  'the metrics': {
    escape: 'terminal.ts',
    write: async (name) => (await renderMetrics(reportOf(name), null)).text,
    read(output) {
      const label = /^tutti_response_seconds\{(?:\w+="(?:[^"\\]|\\.)*",){2}scenario="((?:[^"\\]|\\.)*)",step="\1",/m;
      return label.exec(output)?.[1]!.replace(/\\./g, (escaped) => (escaped === '\\n' ? '\n' : escaped[1]!));
    },
    expected: visibleLines,
  },
  HTML: {
    escape: 'markup.ts',
    write: (name) => renderAs('html', reportOf(name), { missing: name }),
    read: (output) => DomUtils.textContent(DomUtils.getElementsByTagName('h1', parseDocument(output))),
    expected: visibleText,
  },
  JUnit: {
    escape: 'markup.ts',
    write: (name) => renderAs('xml', reportOf(name)),
    read: (output) =>
      DomUtils.getElementsByTagName('testcase', parseDocument(output, { xmlMode: true }))[1]?.attribs.name,
    expected: visibleText,
  },
  CSV: {
    escape: 'csv.ts',
    write: (name) => renderAs('csv', reportOf(name)),
    read: (output) => parseCsv<{ step: string }>(output, { columns: true, bom: true })[1]?.step.replaceAll("'", ''),
    expected: (name) => visibleText(name).replaceAll("'", ''),
  },
  Markdown: {
    escape: 'markdown.ts',
    write: (name) => renderAs('md', reportOf(name)),
    read(output) {
      const title = /^## \S+ Inconclusive: (.*)$/m.exec(output)![1]!;
      return /^(`+)( ?)(.*)\2\1$/.exec(title)?.[3] ?? title;
    },
    expected: visibleText,
  },
};

it('every way to escape text has a row', () => {
  const modules = readdirSync(new URL('../../../node/src/lib/escape', import.meta.url));
  expect([...new Set(Object.values(outputs).map(({ escape }) => escape))].sort()).toEqual(modules.sort());
});

describe.each(Object.entries(outputs))('in %s', (_format, { write, read, expected }) => {
  it.each(Object.entries(names))('a name %s stays text', async (_what, name) => {
    const output = await write(name);
    expect(/(?![\n\t])[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}\p{Cs}]/u.exec(output)).toBeNull();
    expect(output.split('\n')).toHaveLength((await write('plain')).split('\n').length);
    expect(read(output)).toBe(expected(name));
  });
});

describe.each(Object.entries(names))('a name %s', (_what, name) => {
  it('adds no element and no attribute to HTML or XML', () => {
    const structure = (format: 'html' | 'xml', text: string): readonly string[] =>
      DomUtils.findAll(
        () => true,
        parseDocument(renderAs(format, reportOf(text), { masked: text }), { xmlMode: format === 'xml' }).children,
      ).map((element) => [element.name, ...Object.keys(element.attribs).filter((each) => each !== 'class')].join(' '));
    for (const format of ['html', 'xml'] as const) expect(structure(format, name)).toEqual(structure(format, 'plain'));
  });

  it('starts no formula in a spreadsheet, whether it splits at commas or at semicolons', () => {
    const text = renderAs('csv', reportOf(name));
    const cells = [...parseCsv(text, { bom: true }).flat(), ...text.split(/[;\n]/)];
    expect(cells.filter((cell) => /^[\s"]*[=+\-@\uff1d]/.test(cell))).toEqual([]);
  });

  it('adds no cell, link, mention or formatting to Markdown', () => {
    const structure = (text: string): readonly string[] =>
      renderAs('md', reportOf(text))
        .split('\n')
        .map((line) => (line.startsWith('|') ? line.match(/(?:\\.|[^|])+/g)! : [line]))
        .map((cells) => cells.map((cell) => cell.replace(/(?<!`)(`+)(?!`).*?(?<!`)\1(?!`)/g, '')).join('|'))
        .map((line) => line.match(/[|*~`<>[\]#@&\\]|:\/\/|www\.|GH-|:\w+: ?\|/g)?.join('') ?? '');
    expect(structure(name)).toEqual(structure('plain'));
  });
});

it('a long name does not reach the start of a line of the terminal, where it could look like the verdict', () => {
  const width = 80;
  for (const blank of [' ', '\u00a0']) {
    for (let length = 1; length < 2 * width; length++) {
      const report = reportOf(`${blank.repeat(length)}VALID:${blank}the${blank}load${blank}was${blank}sent`);
      const lines = [true, false].flatMap((verbose) =>
        renderReport(report, { color: false, width, verbose }).split('\n'),
      );
      const rows = lines.flatMap((line) => line.match(new RegExp(`.{1,${width}}`, 'gu')) ?? []);
      expect(rows.filter((row) => row.startsWith('VALID'))).toEqual([]);
    }
  }
});
