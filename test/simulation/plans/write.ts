import { Document, Scalar, visit } from 'yaml';
import {
  dataOf,
  mapValues,
  mentions,
  Plain,
  type DataSet,
  type Plan,
  type Request,
  type Scenario,
  type Step,
} from './plan.ts';

export interface WrittenPlan {
  readonly text: string;
  readonly files: Readonly<Record<string, string>>;
  readonly overrides: readonly (readonly [name: string, value: string])[];
}

const numericKeys = new Set([
  'users',
  'target',
  'iterationsPerUser',
  'weight',
  'speed',
  'times',
  'duration',
  'ttl',
  'retryCount',
]);

/**
 * Writes the YAML and the files of a plan. A marked plan also sends headers that begin with `mark-`. They tell the model
 * what the manual leaves free: which user runs which iteration, and with which rows.
 */
export function write(plan: Plan, baseUrl: string, isMarked: boolean, away = 'http://127.0.0.1:8002'): WrittenPlan {
  const files: Record<string, string> = {};
  const numbers: Record<string, unknown> = {};
  const { overrides = {}, hasNumbersInVariables, stopsAtRequest: _stop, variables, ...keys } = plan;

  function file(extension: string, content: string): string {
    const name = `file${Object.keys(files).length}.${extension}`;
    files[name] = content;
    return name;
  }

  function dataSet({ source, rows, ...rest }: DataSet, prefix: string, name = ''): object {
    const columns = Object.keys(rows[0]!).map((column) => prefix + column);
    const renamed = rows.map((row) => Object.fromEntries(Object.values(row).map((cell, at) => [columns[at]!, cell])));
    const lines = rows.map((row) => Object.values(row).map(csvCell));
    const csv = (table: string[][], separator: string) => table.map((line) => `${line.join(separator)}\n`).join('');
    const sources = {
      rows: () => ({ rows: renamed }),
      csv: () => ({ path: file('csv', csv([columns, ...lines], ';')) }),
      content: () => ({ content: csv([columns, ...lines], ','), format: 'csv' }),
      headless: () => ({ path: file('csv', csv(lines, '\t')), columns }),
      json: () => ({ path: file('json', rowsAsJson(renamed)) }),
      setup: () => ({ from: `${name}Rows` }),
    };
    return { ...sources[source](), ...rest };
  }

  const request = (given: Request, marks: object): object => ({
    ...given,
    ...(isMarked && { headers: { ...given.headers, ...marks } }),
    bodyTemplate: given.bodyTemplate && file('txt', given.bodyTemplate),
    bodyFile: given.bodyFile && file('bin', given.bodyFile),
    multipart: given.multipart?.map((part) => ({ ...part, file: part.file && file('bin', part.file) })),
  });

  const steps = (list: Step[] | undefined, scenario?: Scenario, outerRound = ''): object[] | undefined =>
    list?.map((step) => {
      const round = step.forEach?.parallel ? `${outerRound}/\${${step.forEach.as}}` : outerRound;
      const marks = { ...(round && { 'mark-round': round }), ...(scenario && marksOf(plan, scenario, step)) };
      return {
        ...step,
        request: step.request && request(step.request, marks),
        steps: steps(step.steps, scenario, round),
        else: steps(step.else, scenario, outerRound),
        parallel: steps(step.parallel, scenario, round),
        include: step.include && file('yaml', yamlOf(steps(step.include, scenario, round))),
      };
    });

  function withVariables(part: unknown, key = ''): unknown {
    // The `times` of a loop are a number, but those of a load name a column.
    const isColumn = key === 'times' && typeof part === 'string';
    if (part !== undefined && numericKeys.has(key) && !isColumn) {
      const name = `number${Object.keys(numbers).length}`;
      numbers[name] = part;
      return `\${${name}}`;
    }
    if (typeof part !== 'object' || part === null || part instanceof Plain) return part;
    return Array.isArray(part) ? part.map((each) => withVariables(each)) : mapValues({ ...part }, withVariables);
  }

  const marks = { 'mark-user': '${user}', 'mark-iteration': '${iteration}' };
  const whole = {
    ...keys,
    config: {
      baseUrl,
      ...plan.config,
      ...(plan.config.credentialOrigins && { credentialOrigins: [away] }),
      ...(isMarked && { customHeaders: { ...plan.config.customHeaders, ...marks } }),
    },
    ...(mentions(plan, '"record"') && { metrics: { total: { type: 'count' } } }),
    data: plan.data && mapValues(plan.data, (set, name) => dataSet(set, '', name)),
    setup: steps(plan.setup),
    teardown: steps(plan.teardown),
    scenarios: plan.scenarios.map((scenario) => ({
      ...scenario,
      dataFile: scenario.dataFile && dataSet(scenario.dataFile, 'file_'),
      onStart: steps(scenario.onStart, scenario),
      steps: steps(scenario.steps, scenario),
      finally: steps(scenario.finally, scenario),
      onStop: steps(scenario.onStop, scenario),
    })),
  };
  const rest = hasNumbersInVariables ? (withVariables(whole) as object) : whole;
  const text = yamlOf({ variables: hasNumbersInVariables ? { ...variables, ...numbers } : variables, ...rest });
  return { text, files, overrides: Object.entries(overrides) };
}

/** A step names only what it reads anyway, so that the marks do not change which rows an iteration takes. */
function marksOf(plan: Plan, scenario: Scenario, step: Step): Record<string, string> {
  const marks: Record<string, string> = {};
  for (const prefix of dataOf(plan, scenario).keys())
    if (mentions([step.request, scenario.auth], prefix)) marks[`mark-${prefix}`] = `\${${prefix}id}`;
  if ((!step.cache || mentions(step, '-once')) && mentions(scenario, 'scenarioIteration'))
    marks['mark-number'] = '${scenarioIteration}';
  return marks;
}

const csvCell = (cell: string | Plain): string =>
  cell instanceof Plain ? cell.text : /^\w*$/.test(cell) ? cell : `"${cell.replaceAll('"', '""')}"`;

export const rowsAsJson = (rows: DataSet['rows']): string =>
  JSON.stringify(rows).replaceAll(/\{"text":"(.*?)"\}/g, '$1');

/** Puts every text in quotes, except a `Plain`. A short collection takes one line. */
function yamlOf(value: unknown): string {
  const plain: string[] = [];
  const replacer = (_key: string, part: unknown) =>
    part instanceof Plain ? `PLAIN${plain.push(part.text) - 1}` : part;
  const document = new Document(JSON.parse(JSON.stringify(value, replacer)));
  visit(document, {
    Collection(_key, node) {
      const text = JSON.stringify(node);
      const needsBlock = [...text.matchAll(/PLAIN(\d+)/g)].some(([, at]) => plain[Number(at)]!.includes('{'));
      node.flow = text.length < 100 && !needsBlock;
    },
  });
  return document
    .toString({ defaultStringType: Scalar.QUOTE_SINGLE, defaultKeyType: Scalar.PLAIN, lineWidth: 0 })
    .replaceAll(/'PLAIN(\d+)'/g, (_all, at: string) => plain[Number(at)]!);
}
