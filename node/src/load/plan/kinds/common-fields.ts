import type { Auth, FlowNode, NameValue } from '../plan.ts';
import { expression, type Fields, json, regex, template, variable } from './declare.ts';
import type { StepBase } from './kind.ts';

const ofFlow = expression('flow', null);
const records: Fields<NameValue> = { name: null, value: ofFlow };

/** The fields that steps of all kinds have. */
export const baseFields: Fields<StepBase> = {
  name: null,
  session: null,
  onMessage: { when: ofFlow, record: records, fail: null },
  record: records,
  extract: {
    name: variable('result', 'extract.name'),
    jsonPath: template('search', 'extract.jsonPath'),
    regex: regex('search', 'extract.regex'),
    css: template('search', 'extract.css'),
    xpath: template('search', 'extract.xpath'),
    attribute: null,
    header: null,
    cookie: null,
    default: json('value', 'extract.default'),
  },
  assertions: {
    path: template('search', 'assertions.path', 'assertions.jsonPath', 'assertions.xpath'),
    regex: regex('search', 'assertions.regex'),
    text: template('search', 'assertions.text'),
    header: null,
    expected: template('search', 'assertions.expected'),
    logged: template('search', 'assertions.logged'),
    expect: expression('assertion', 'assertions.expect'),
  },
  thinkTime: { expression: ofFlow },
};

/** The fields of each node of a flow, without those of its step and its inner nodes. */
export const nodeFields: { [Node in FlowNode as Node['type']]: Fields<Omit<Node, 'steps' | 'else'>> } = {
  step: {},
  scope: {},
  group: {},
  parallel: {},
  nextRow: {},
  clearCookies: {},
  set: { values: { name: variable('result', null), value: json('value', null) } },
  record: { values: records },
  call: { call: { function: null, with: json('value', 'with'), as: variable('result', 'as') } },
  pause: { expression: ofFlow },
  if: { condition: ofFlow },
  forEach: { in: ofFlow, as: variable('result', null) },
  repeat: { until: ofFlow },
};

const ofAuth = template('query', null);

export const authFields: Fields<Auth> = {
  token: template('header', null),
  audience: ofAuth,
  clientSecret: ofAuth,
  scope: ofAuth,
  user: ofAuth,
  password: ofAuth,
  tokenUrl: ofAuth,
  clientId: ofAuth,
  form: { name: null, value: ofAuth },
};
