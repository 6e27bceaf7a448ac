import { parse } from 'yaml';
import { parseAndWarn } from '../../../../node/src/load/validate/check-plan.ts';

// This reader knows nothing of plans. It takes every key and value that it writes from the text of a message.

type Mapping = Record<string, unknown>;

class EditedPlan {
  root: Mapping;

  constructor(root: Mapping) {
    this.root = root;
  }

  get(field: string): unknown {
    return keysOf(field).reduce<unknown>((value, key) => (value as Mapping | undefined)?.[key], this.root);
  }

  /** The value undefined removes the field. */
  set(field: string, value: unknown): void {
    const keys = keysOf(field);
    const parent = keys.slice(0, -1).reduce((mapping, key) => (mapping[key] ??= {}) as Mapping, this.root);
    parent[keys.at(-1)!] = value;
  }

  move(from: string, to: string): void {
    const value = this.get(from);
    this.set(from, undefined);
    this.set(to, value);
  }

  /** Writes the keys of a YAML text such as `a: 1, b: 2` next to a field. */
  addBeside(field: string, keys: string): void {
    for (const [key, value] of Object.entries(parse(`{ ${keys} }`) as Mapping)) this.set(beside(field, key), value);
  }

  replaceIn(field: string, from: string | RegExp, to: string): void {
    this.set(
      field,
      String(this.get(field)).replace(from, () => to),
    );
  }

  replaceJson(from: string | RegExp, to: string): void {
    this.root = JSON.parse(JSON.stringify(this.root).replace(from, () => to)) as Mapping;
  }
}

const keysOf = (field: string): string[] => field.match(/[^.[\]]+/g) ?? [];
const beside = (field: string, key: string): string => [...keysOf(field).slice(0, -1), key].join('.');

type Action = (plan: EditedPlan, field: string, first: string, second: string) => void;
const remove: Action = (plan, field) => plan.set(field, undefined);
const addKeys: Action = (plan, field, keys) => plan.addBeside(field, keys);
const setField: Action = (plan, _, field, value) => plan.set(field, parse(value));

/** The first phrase that a message contains says what the reader does. */
const phrases: readonly (readonly [RegExp, ...Action[]])[] = [
  [
    /sends the text (.*?) \(for the text.*\); write (\$\{\w+\}), and give \w+ a value under "variables"/,
    (plan, _, from, to) => plan.replaceJson(from, to),
    (plan, _, _from, to) => plan.set(`variables.${to.slice(2, -1)}`, 1),
  ],
  [/sends the text (.*?) \(for the text.*\);.* write (\$\{.*\})/, (plan, _, from, to) => plan.replaceJson(from, to)],
  [/sends the text (.*?) \(for the text.*\);.* leave that text out/, (plan, _, text) => plan.replaceJson(text, '')],
  [/^unknown key.*did you mean "(\w+)"\?$/, (plan, field, key) => plan.move(field, beside(field, key))],
  [/write "(\w+)" instead of "\w+"/, (plan, field, key) => plan.move(field, beside(field, key))],
  [/^unknown key.*did you mean (\S+)\?$/, (plan, field, to) => plan.move(field, to)],
  [/"(\w+)" belongs at the top level/, (plan, field, to) => plan.move(field, to)],
  [
    /"(\w+)" belongs in "load", beside "(.*)"/,
    (plan, field, key) => plan.move(field, `load.${key}`),
    (plan, _, key, model) => plan.addBeside(`load.${key}`, model),
  ],
  [/"([^"]+)"[^"]*; did you mean "(\w+)"\?$/, (plan, field, from, to) => plan.replaceIn(field, from, to)],
  [/"(\d+)" has no unit; write (\w+)/, (plan, field, from, to) => plan.replaceIn(field, from, to)],
  [/replace it with keys such as "(.*)"$/, remove, addKeys],
  [/remove it, and set (\S+) to a value such as (.*)/, remove, setField],
  [/write "(.*)" instead of "(\w+)"/, addKeys, (plan, field, _, old) => plan.set(beside(field, old), undefined)],
  [/add "(\w+: \w+)"/, addKeys],
  [/write the \w+ as (.*)/, (plan, field, value) => plan.set(beside(field, ''), parse(value))],
  [/(?:write|did you mean) (\$\{.*\})/, (plan, field, to) => plan.replaceIn(field, /[$#{]\{.*\}/, to)],
  [/sets \$\{(\w+)\}; add it to "variables"/, (plan, _, name) => plan.set(`variables.${name}`, 1)],
  [/"\w+: (\d+)" means .* write (\w+)/, (plan, _, from, to) => plan.replaceJson(`:${from}`, `:"${to}"`)],
  [/shorten the think time to (\w+)/, (plan, _, to) => plan.replaceJson(/(?<="thinkTime":")\w+/, to)],
  [
    /add the stage (\{.*\})/,
    (plan, _, stage) => void (plan.get('load.stages') as unknown[]).splice(1, 0, parse(stage)),
  ],
  [/raise the duration to at least (\w+)/, (plan, _, to) => plan.replaceJson(/(?<="duration":")\w+/, to)],
  [
    /(?:set|raise) (\S+) (?:or \S+ )?to more than (\w+)/,
    (plan, _, field, least) => plan.set(field, parse(least.replace(/\d+/, (digits) => String(Number(digits) + 1)))),
  ],
  [/set (\S+) (?:or \S+ )?to (?:at least )?(\w+)/, setField],
  [/put it in quotes$/, (plan, field) => plan.set(field, JSON.stringify(plan.get(field)))],
  [/remove the quotes$/, (plan, field) => plan.set(field, parse(String(plan.get(field))))],
  [/begin each item with "- "$/, (plan, field) => plan.set(field, [plan.get(field)])],
  [/remove the "-"/, (plan, field) => plan.set(field, Object.assign({}, ...(plan.get(field) as object[])))],
  [
    /more than (\d+) elements; remove some/,
    (plan, field, most) => plan.set(field, (plan.get(field) as unknown[]).slice(0, Number(most))),
  ],
  [/remove it|remove one of them|keep only one/, remove],
  [
    /(?:for example,?|write|add "\w+", .*?such as) ([[{].*[\]}]|"[^"]*"|[\w$.]+)/,
    (plan, field, value) => plan.set(field, parse(value)),
  ],
];

export interface Message {
  /** Empty for a warning. */
  readonly field: string;
  readonly message: string;
}

/** Lists the problems of a plan, or else its warnings. */
export function messagesOf(plan: object): readonly Message[] {
  const result = parseAndWarn(JSON.stringify(plan));
  return result.ok ? (result.plan.warnings ?? []).map(({ text }) => ({ field: '', message: text })) : result.problems;
}

/** Returns the plan after doing what a message says. Throws if the message has no advice that the reader understands. */
export function follow(plan: object, { field, message }: Message): object {
  const edited = new EditedPlan(structuredClone(plan) as Mapping);
  const [pattern, ...actions] = phrases.find(([each]) => each.test(message)) ?? [];
  if (pattern === undefined) throw new Error(`no advice in: ${field}: ${message}`);
  const [, first = '', second = ''] = pattern.exec(message)!;
  for (const action of actions) action(edited, field, first, second);
  return edited.root;
}

/** Returns a copy of the plan in which one field has another value. */
export function withValue(plan: object, field: string, value: unknown): object {
  const edited = new EditedPlan(structuredClone(plan) as Mapping);
  edited.set(field, value);
  return edited.root;
}
