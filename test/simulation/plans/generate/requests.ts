import type { Assertion, Extraction, Fields, Plain, Request } from '../plan.ts';
import type { Dice } from './dice.ts';
import { constant, type Kind, type Values } from './values.ts';

/** Returns the words that script the target. */
export function behaviour(dice: Dice, maySetCookies: boolean): string[] {
  const words = ['flaky', 'slow', 'reset', 'silent'].filter((word) => dice.uses(word, word === 'flaky' ? 0.3 : 0.1));
  if (maySetCookies && dice.chance(0.3))
    words.push(dice.pick(['sid', 'cart']), ...(dice.chance(0.2) ? ['forgets'] : []));
  if (dice.uses('redirects', 0.25))
    words.push(dice.pick(['301', '302', '303', '307', '308']), ...(dice.chance(0.3) ? ['away'] : []));
  if (dice.uses('pages', 0.15)) words.push('page');
  else if (dice.uses('longBodies', 0.02)) words.push('long');
  return words;
}

export function request(dice: Dice, values: Values, route: string): Request {
  // Simple requests make a plan quicker to check.
  if (dice.uses('simpleRequests', 0.9))
    return {
      method: dice.pick(['GET', 'POST']),
      path: `/${route}`,
      queryParams: { q: values.inText(values.reference()) },
    };
  const list = (): string => `\${${values.list()}}`;
  const text = (): string => values.inText(values.template());
  const field = (): Fields[string] => {
    if (dice.uses('each', 0.2)) return dice.chance(0.7) ? { each: list() } : [text(), 'b'];
    return dice.chance(0.1) ? (constant(dice, dice.pick(['boolean', 'decimal', 'any'])) as Plain) : text();
  };
  const fields = (): Fields => Object.fromEntries(dice.several(1, 2, (at) => [`f${at}`, field()]));
  const part = (at: number) => {
    const file = { file: 'as ${it} is', filename: 'a.txt' };
    const content = dice.pick([{ value: text() }, file, { ...file, contentType: 'text/csv' }]);
    return { name: `p${at}`, ...(dice.uses('each', 0.3) ? { each: list() } : content) };
  };
  const body = dice.oneOf<Partial<Request>>(
    () => ({ json: values.mapping() }),
    () => ({ json: values.json() }),
    () => ({ form: fields() }),
    () => ({ multipart: dice.several(1, 2, part) }),
    () =>
      dice.pick([
        { body: values.template() },
        { bodyTemplate: `<a>${values.template()}</a>\n` },
        { bodyFile: 'as ${it} is' },
      ]),
  );
  const safe = values.reference('boolean', 'whole', 'decimal', 'word', 'digits');
  const encoded = values.reference('text').replace(/\{(.*)\}/, '{urlEncode($1)}');
  const ofQuery = dice.apart(`${route} query`);
  const inQuery = ofQuery.chance(0.5) ? encoded.replace(/urlEncode\((.*)\)/, '$1') : safe;
  const header = dice.pick(['X-Note', 'x-team', 'X-Api-Key', 'Authorization']);
  return {
    ...(dice.chance(0.5)
      ? { method: dice.pick(['POST', 'POST', 'PUT', 'PATCH', 'DELETE']), ...body }
      : !dice.uses('defaults') && { method: 'GET' }),
    path: `/${route}${dice.pick(['', '', `/${safe}`, `/${encoded}`, `?q=${inQuery}`])}`,
    ...(dice.chance(0.4) && { queryParams: fields() }),
    ...(dice.uses('headers', 0.4) && {
      headers: { [header]: header === 'x-team' && dice.chance(0.5) ? null : text() },
    }),
  };
}

/** Returns a template that gives one of two methods, the second of which may be invalid. */
export function variableMethod(dice: Dice, values: Values): string {
  const invalid = ['CONNECT', 'GET /a', '', 'null', '12'];
  const other = dice.pick(['GET', 'post', 'Delete', 'PURGE', 'Refresh', ...invalid]);
  // A plan is refused if its method is known to be invalid, and an empty text that reads `user` keeps it unknown.
  const ofRun = invalid.includes(other) ? '${user > 0 ? "" : ""}' : '';
  // A variable may be a password of `auth`, and a secret gives only a standard method.
  const condition = other === 'Refresh' ? 'user > 0' : values.condition();
  return `\${${condition} ? "${dice.pick(['GET', 'POST', 'put'])}" : "${other}"}${ofRun}`;
}

/** `values` must always be set. */
export function extraction(
  dice: Dice,
  values: Values,
  words: readonly string[],
): Omit<Extraction, 'name'> & { kind: Kind; mayBeUnset?: boolean } {
  type Drawn = ReturnType<typeof extraction>;
  const optional = (query: Omit<Drawn, 'kind'>, kind: Kind): Drawn =>
    dice.chance(0.7)
      ? {
          ...query,
          kind,
          default: constant(dice, kind),
          mayBeUnset: !query.pick && query.jsonPath?.includes('[') === true,
        }
      : { ...query, kind, mayBeUnset: true };
  const many = (query: Omit<Drawn, 'kind'>, kind: Kind): Drawn =>
    dice.chance(0.5)
      ? { ...query, pick: 'all', kind: 'list' }
      : optional({ ...query, ...(dice.chance(0.8) && { pick: dice.pick(['first', 'last'] as const) }) }, kind);
  if (words.includes('sid') && !words.includes('forgets') && dice.chance(0.3))
    return { type: 'cookie', cookie: 'sid', kind: 'word' };
  if (words.includes('long')) return { type: 'regex', regex: '~(.)', pick: 'last', kind: 'word' };
  if (words.includes('page'))
    return dice.pick<Drawn>([
      { type: 'css', css: 'input', attribute: 'value', kind: 'word' },
      many({ type: 'css', css: 'li' }, 'digits'),
      many({ type: 'xpath', xpath: '//li' }, 'digits'),
    ]);
  const limit = values.variable('whole') ? values.reference('whole') : '12';
  const comparisons = dice.several(1, 4, () =>
    dice.pick(['@.id > 11', `@.id != ${limit}`, '@.stock > 0', '@.open == true']),
  );
  const filter = comparisons.reduce((left, right) => `${left} ${dice.pick(['&&', '&&', '||'])} ${right}`);
  if (dice.uses('filters', 0.4)) return many({ type: 'jsonPath', jsonPath: `$.items[?${filter}].id` }, 'whole');
  const fields = { token: 'word', count: 'whole', price: 'decimal', done: 'boolean', none: 'any' } as const;
  return dice.pick<Drawn>([
    // Null takes the default. Without one, it would fail requests that must be sent.
    ...Object.entries(fields).map(([name, kind]) => ({
      type: 'jsonPath' as const,
      jsonPath: `$.${name}`,
      kind,
      ...(name === 'none' && { default: 'none' }),
    })),
    { type: 'header', header: 'X-Token', kind: 'word' },
    optional({ type: 'jsonPath', jsonPath: '$.extra' }, 'word'),
    many({ type: 'jsonPath', jsonPath: '$.items[*].id' }, 'whole'),
    many({ type: 'regex', regex: '"id":(\\d+)' }, 'digits'),
  ]);
}

export function assertion(dice: Dice, values: Values): Assertion {
  if (dice.chance(0.3))
    return { type: 'statusCode', expected: dice.pick(['2xx', '*', [200, 404, 503], [200, 302, 429]]) };
  // `bodyContains` takes no part of a map that a step has set.
  const text = values.reference('boolean', 'decimal', 'word').replace(/^\$\{[vw]\d+\..*/, 'count');
  const path = dice.uses('defaults') ? 'jsonPath' : 'path';
  const drawn = dice.pick<Assertion>([
    { type: 'bodyContains', text },
    { type: 'bodyMatches', regex: text },
    { type: 'headerExists', header: 'X-Token' },
    { type: 'jsonPath', [path]: '$.extra' },
    { type: 'jsonPath', [path]: '$.extra', expected: text },
    { type: 'expression', expect: dice.pick(['response.json.count > 0', values.condition()]) },
  ]);
  return { ...drawn, ...(dice.chance(0.3) && { not: true }) };
}
