import { listOf, parseJson, recordOf, textOf, Unquoted } from '../text/json.ts';
import { looksRandom } from '../text/names.ts';
import { celText } from '../text/templates.ts';
import type { Message } from './read-socket.ts';

/** The type of a message, and the condition that matches messages of this type. */
export interface Kind {
  readonly type: string;
  readonly until?: string;
}

/** What a client puts into a message so that it can recognize the answers. */
export interface RequestId {
  readonly isIn: (message: Message) => boolean;
  /** The id as JSON, if the plan may send another value than the recorded one. */
  readonly json?: Readonly<Record<string, unknown>>;
  /** Returns the condition for an answer. `id` is an expression for the text of the value in `json`. */
  readonly until: (answer: Message, id: string) => string;
}

const typeKeys = ['type', 'event', 'action', 'op', 'method', 'cmd', 'command', 'msg_type', 'msg', 'kind', 'target'];
const typeMember = new RegExp(`"(?:${typeKeys.join('|')})": ?"([^"]+)"`, 'g');
const requestIdKey = /^(?:id|ref|(?:req|request|invocation|msg|message|correlation)_?id)$/i;

const isWord = (text: string): boolean => /^[\w .:/-]{1,40}$/.test(text) && !looksRandom(text);

const contains = ({ isBinary }: Message, expression: string): string =>
  `message.${isBinary ? 'bytes' : 'text'}.contains(${expression})`;

const jsonOf = ({ isBinary, text }: Message): unknown => (isBinary ? undefined : parseJson(text));

/** Phoenix sends lists of the form `[join ref, ref, topic, event, payload]`. */
function channelMessageOf(message: Message): { readonly ref: string; readonly event: string } | null {
  const list = listOf(jsonOf(message));
  const [, ref, topic, event] = list;
  return list.length === 5 && typeof topic === 'string' && isWord(textOf(event))
    ? { ref: textOf(ref), event: textOf(event) }
    : null;
}

export function kindOf(message: Message): Kind {
  const { isBinary, text } = message;
  const json = jsonOf(message);
  const members = recordOf(json);
  const key = typeKeys.find((each) => typeof members[each] === 'string' && isWord(members[each]));
  if (key !== undefined)
    return { type: textOf(members[key]), until: `message.json.${key} == ${JSON.stringify(members[key])}` };
  const { event } = channelMessageOf(message) ?? {};
  if (event !== undefined) return { type: event, until: `message.json[3] == ${JSON.stringify(event)}` };
  // Protocols such as Socket.IO put the name of the event first in a list, after a code: `42["chat", ...]`.
  const [quoted, name = ''] = /(?<=^(?:42(?:\/[\w-]+,)?\d*|a)?\[)"([^"]+)"/.exec(text) ?? [];
  if (quoted !== undefined && isWord(name)) return { type: name, until: contains(message, celText(quoted)) };
  // A code or a command comes first, as in `40{"sid":...}` and in the frames of STOMP.
  const [start] = /^\d{1,4}[{[/]|^[A-Z]{3,12}\r?\n/.exec(isBinary ? '' : text) ?? [];
  if (start !== undefined)
    return { type: start.slice(0, -1).trim(), until: `message.text.startsWith(${celText(start)})` };
  // The JSON may be wrapped, for example after a binary head.
  const [member, type = ''] = [...text.matchAll(typeMember)].find(([, value]) => isWord(value!)) ?? [];
  if (member !== undefined) return { type, until: contains(message, celText(member)) };
  if (isBinary) return { type: 'binary' };
  if (/^\d{0,3}[a-z]{1,12}$/i.test(text) && !looksRandom(text))
    return { type: text, until: `message.text == ${celText(text)}` };
  const first = Object.keys(members).find((each) => /^[a-z]\w*$/i.test(each) && isWord(each));
  if (first !== undefined) return { type: 'message', until: `${celText(first)} in message.json` };
  return { type: /^\d{1,3}$/.test(text) ? text : 'message' };
}

/** Returns the id of a message of the client, or null. `isNew` says whether the client has not sent a value before. */
export function requestIdOf(sent: Message, isNew: (value: string) => boolean): RequestId | null {
  const [, acknowledged] = /^42((?:\/[\w-]+,)?\d+\[)/.exec(sent.text) ?? [];
  if (acknowledged !== undefined)
    return {
      isIn: ({ text }) => text.startsWith(`43${acknowledged}`),
      until: () => `message.text.startsWith(${celText(`43${acknowledged}`)})`,
    };
  const { ref } = channelMessageOf(sent) ?? {};
  if (ref)
    return {
      isIn: (message) => channelMessageOf(message)?.ref === ref,
      until: () => `message.json[1] == ${JSON.stringify(ref)}`,
    };
  const members = recordOf(jsonOf(sent));
  const idText = (value: unknown): string => (value instanceof Unquoted ? value.text : textOf(value));
  const key = Object.keys(members).find((each) => requestIdKey.test(each) && idText(members[each]) !== '');
  if (key !== undefined && !looksRandom(idText(members[key])))
    return {
      isIn: (message) => idText(recordOf(jsonOf(message))[key]) === idText(members[key]),
      json: { [key]: members[key] },
      until: (_, id) => `string(message.json.${key}) == ${id}`,
    };
  for (const [member, name = '', value = ''] of sent.text.matchAll(/"(\w{0,30}(?:id|ref))": ?"([\w-]{1,64})"/gi)) {
    if (looksRandom(value) && isNew(value))
      return { isIn: ({ text }) => text.includes(value), json: { [name]: value }, until: contains };
    // In a wrapped message, a bare `id` usually names an item.
    if (!looksRandom(value) && name !== 'id' && requestIdKey.test(name))
      return { isIn: ({ text }) => text.includes(member), until: (answer) => contains(answer, celText(member)) };
  }
  return null;
}
