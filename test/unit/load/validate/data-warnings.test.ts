import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { summarizeFile } from '../../../../node/src/load/validate/summarize-file.ts';
import { dataWarnings } from '../../../../node/src/load/validate/warnings/data-warnings.ts';
import { packTable } from '../../../../node/src/load/plan/files/table.ts';
import type { DataStrategy, Plan } from '../../../../node/src/load/plan/plan.ts';
import { aPlan, aStep } from '../generator/fixtures.ts';
import { planOf, refusalsOf } from '../plan/a-plan.ts';
import { textsOf } from '../../../support/sent-warnings.ts';
import { rowShortages } from '../../../../node/src/load/validate/row-shortages.ts';

const warnings = (rowCount: number, strategy: DataStrategy, plan: Partial<Plan> = {}, cacheMs?: number): number => {
  const step = aStep(cacheMs === undefined ? {} : { cacheMs });
  const common = { name: 'a', weight: 1 };
  const scenarios = [
    { ...common, steps: [step, aStep()], data: { table: 0, strategy } },
    { ...common, name: 'b', steps: [aStep()] },
  ];
  const rows = Array.from({ length: rowCount }, () => [{ text: '1', isJson: false }]);
  const tables = [packTable('users.csv', { columns: ['id'], rows })];
  return rowShortages(aPlan({ scenarios, tables, ...plan })).length;
};

it('finds out if the rows of a unique file will not suffice', () => {
  // Half of 1,000 arrivals.
  expect([499, 500].map((rows) => warnings(rows, 'unique'))).toEqual([1, 0]);
  expect(warnings(1, 'cycle')).toBe(0);
  const users = { load: { model: 'concurrent' }, workers: 7 } as const;
  expect([6, 7].map((rows) => warnings(rows, 'unique', users, 1000))).toEqual([1, 0]);
  expect(warnings(1, 'unique', users)).toBe(0);
});

describe('a row that is no data', () => {
  const text = `version: '1.0'
config: { baseUrl: 'http://127.0.0.1', duration: 1s }
load: { model: rps, target: 1 }
scenarios: [{ name: s, dataFile: { path: d.csv }, steps: [{ request: { method: GET, path: / } }] }]`;
  const summary = (plan: Plan): string =>
    textsOf(dataWarnings(plan))
      .map((warning) => /^the (\w+) row of d\.csv.* looks like (.+?),/.exec(warning)!.slice(1).join(' '))
      .join(', ');
  /** Rows are separated by ` / `. */
  const found = (csv: string): string =>
    summary(planOf(text, { 'd.csv': Buffer.from(csv.replaceAll(' / ', '\n')).toString('base64') }));
  const items = 'tea,2,1.50 / jam,7,2.25 / oil,4,10.00';

  it.each([
    [`item,count,price / ,pcs,EUR / ${items}`, 'first units'],
    [`item,count,price / name,Anzahl,Preis / ${items}`, 'first units'],
    ['id,weight / -,[kg] / 1,70 / 2,80', 'first units'],
    [`item,count,price / ${items} / Total,13,13.75`, 'last totals'],
    [`item,count,price / ${items} / Grand total:,,`, 'last totals'],
    [`item,count,price / ${items} / ,,13.75`, 'last totals'],
    [`item,count,price / ${items} / Yhteensä,13,13.75`, 'last totals'],
    [`item,count,price / Total,13,13.75 / ${items}`, 'first totals'],
    [`item,count,price / ${items} / Source: the shop,,`, 'last a note'],
    [`item,count,price / ${items} / (3 rows),,`, 'last a note'],
    [`item,count,price / ----,-----,----- / ${items}`, 'first a dividing line'],
    ['item;price / ;€ / tea;1.000,50 / jam;2,25 / oil;3 / Summe;1.005,75', 'first units, last totals'],
  ])('is named in %s', (csv, expected) => {
    expect(found(csv)).toBe(expected);
  });

  it.each([
    `item,count,price / ${items}`,
    `item,count,price / ${items} / salt,12,n/a`,
    `item,count,price / gift,, / ${items}`,
    'user,pin / admin,secret / ann,1234 / bob,2345 / cy,3456',
    'user,zip,phone / ann,SW1A 1AA,+44 20 7946 0000 / bob,10115,301234 / cy,75001,331234 / di,10001,121234',
    'name,children,note / ann,0,a / bob,2,b / cy,0,c / di,2,',
    'name,children,note / ann,2, / bob,1,b / cy,0,c / di,1,d',
    'term / shoes / socks / hats / total',
    'brand,stations / Shell,900 / Aral,700 / Esso,500 / Total,600',
    'id,price / 1,100 / 2,200 / 3,300 / 4,600',
    'id,size / 1,M / 2,38 / 3,40 / 4,42',
    'id / 1 / 2 / 3',
  ])('is not suspected in %s', (csv) => {
    expect(found(csv)).toBe('');
  });

  const withColumns = (columns: string): string => text.replace('d.csv', `d.csv, columns: [${columns}]`);
  const topOf = (refusals: readonly string[]): string =>
    refusals.map((each) => /begin with (.*?),/.exec(each)?.[1] ?? each).join();
  const accounts = 'ann,s3cret / bob,hunter2 / cy,letmein';

  it.each([
    ['a, b', `Username,Password / ${accounts}`, 'a header'],
    ['a, b', '"E-Mail";"Passwort" / "a@b.de";"x"', 'a header'],
    ['a, b', 'sep=; / Asiakas;Hinta / 1;2,50 / 2;3,10 / 3;4 / 4;5', 'a header'],
    ['a, b', 'id\tcolour / 1\tred / 2\tblue', 'a header'],
    ['a, b, c', ',login,pwd / 0,ann,x / 1,bob,y', 'a header'],
    ['a, b', `# user,password / ${accounts}`, 'a header'],
    ['a', 'User name / ann / bob', 'a header'],
    ['a', 'tenantId / A-1 / B-2', 'a header'],
    ['a', '注文番号 / 17 / 18', 'a header'],
    ['a, b', `Test accounts 2024, / ${accounts}`, 'a title'],
    ['a, b', `Accounts, / ${accounts}`, 'a title'],
    ['a, b', `Staging, / , / a,b / ${accounts}`, 'a title and a header'],
    ['a', 'Table 1 / user1 / user2', 'a title'],
    ['a', '#TYPE System.Object / "Name" / "ann" / "bob"', 'a title and a header'],
    ['a, b', accounts, ''],
    ['a, b', `admin,password / ${accounts}`, ''],
    ['a, b', `guest, / ${accounts}`, ''],
    ['a, b', 'admin,secret / ann,1234 / bob,2345', ''],
    ['a, b', 'user,password / ann,password / bob,password', ''],
    ['a', 'me / 17 / 18 / 19', ''],
    ['a', 'latest / 1.0 / 1.1', ''],
    ['a', 'admin / ann@example.org / bob@example.org', ''],
    ['a, b', 'all,all / 1,2020 / 2,2021 / 3,2022', ''],
    ['a', 'admin / user1 / user2', ''],
    ['a', 'red shoes / socks / hats', ''],
    ['a', 'red shoes / phone / socks / hats', ''],
    ['a', 'phone / laptop / camera', ''],
    ['a', 'name / price / date', ''],
    ['a', '/login / /cart / /help', ''],
    ['a', 'SW1A 1AA / 10115 / 75001', ''],
  ])('with the columns %s, %j begins with "%s"', (columns, csv, expected) => {
    for (const encoding of ['utf8', 'utf16le'] as const) {
      const saved = Buffer.from(`\ufeff${csv.replaceAll(' / ', '\r\n')}\r\n`, encoding);
      expect(topOf(refusalsOf(withColumns(columns), { 'd.csv': saved.toString('base64') }))).toBe(expected);
    }
  });

  it('is named in a file that is too large to travel', () => {
    const folder = mkdtempSync(join(tmpdir(), 'tutti-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const location = join(folder, 'd.csv');
    writeFileSync(location, `item,weight\n,kg\n${'tea,2\n'.repeat(10_000)}Total,20000\n`);
    const plan = planOf(text, { 'd.csv': summarizeFile(location, [{ format: 'csv', encoding: null }]) });
    expect(summary({ ...plan, largeFiles: [{ ...plan.largeFiles![0]!, location }] })).toBe('first units, last totals');
    writeFileSync(location, `login,password\n${'ann,x\n'.repeat(10)}`);
    const refusals = refusalsOf(withColumns('a, b'), {
      'd.csv': summarizeFile(location, [{ format: 'csv', encoding: null, columns: ['a', 'b'] }]),
    });
    expect(topOf(refusals)).toBe('a header');
  });
});
