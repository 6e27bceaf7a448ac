import type { HtmlElement } from '../../../load/parsing.ts';
import { looksLikeId, type Part } from '../../values/id-names.ts';
import { withAncestors, textIn } from '../../http/response.ts';
import { literal, percentDecoded } from '../../text/templates.ts';

export const quoted = (text: string): string => `"${text.replace(/["\\]/g, '\\$&').replace(/[\n\r]/g, ' ')}"`;
const isPlain = (name: string): boolean => /^[A-Za-z][A-Za-z_-]*$/.test(name);

/** Names of flash messages, which tell a user what has just happened. Other users never see them. */
const flashName = /flash|message-?list|messages|alert|notice|notification|toast|success|banner|callout/i;
const isFlash = ({ attribs }: HtmlElement): boolean =>
  flashName.test(`${attribs.class ?? ''} ${attribs.id ?? ''}`) || /^(?:alert|status)$/.test(attribs.role ?? '');

/** Returns the flash message that contains the element. Long ones, such as a chat's "messages", do not count. */
const flashAround = (element: HtmlElement): HtmlElement | undefined =>
  withAncestors(element)
    .slice(1, 5)
    .find((each) => isFlash(each) && textIn(each).length < 400);

/** Returns whether the element is in a row of a table or a list, to which other users may add too. */
export const isInList = (element: HtmlElement): boolean =>
  !/^(?:form|meta|link)$/.test(element.name) &&
  flashAround(element) === undefined &&
  (element.attribs.type?.toLowerCase() === 'hidden'
    ? false
    : withAncestors(element).some(({ name }) => /^(?:tr|li|option)$/.test(name)));

/** Names an element by its tag and its id or first class, unless those may change. */
function labelOf({ name, attribs }: HtmlElement): string {
  const classes = (attribs.class ?? '').split(/\s+/).filter(isPlain);
  const wanted = classes.find((each) => flashName.test(each)) ?? classes[0];
  const tag = /^[a-z][a-z\d-]*$/.test(name) ? name : '*';
  return isPlain(attribs.id ?? '') ? `${tag}#${attribs.id!}` : wanted === undefined ? tag : `${tag}.${wanted}`;
}

/** Returns the selector of the elements that have the same kind of value in an attribute, or in a part of it. */
function ownSelector(element: HtmlElement, attribute: string, part: Part | null): string {
  const { name: tag, attribs } = element;
  const named = (name: string): string => `[name=${/^[A-Za-z_][\w-]*$/.test(name) ? name : quoted(name)}]`;
  if (tag === 'option') return attribs.selected === undefined ? tag : 'option[selected]';
  if (attribs.name !== undefined && /^(?:value|content)$/.test(attribute)) return tag + named(attribs.name);
  const start = /^[a-z][a-z\d-]*$/.test(tag) ? tag : '';
  if (part === null) return `${start}[${attribute}]`;
  const text = attribs[attribute]!;
  const from =
    part.name === '' || looksLikeId(percentDecoded(part.name))
      ? part.index - 1
      : text.lastIndexOf(part.name, part.index - 1) - 1;
  const [before, after] = [text.slice(Math.max(0, from), part.index), text.slice(part.index + part.value.length)];
  const has = (operator: string, piece: string): string =>
    piece === '' ? '' : `[${attribute}${operator}=${quoted(piece)}]`;
  return start + has('*', before) + (/^[^\d?]{2,30}$/.test(after) ? has('$', after) : '');
}

/** Returns selectors that may find the element again in a later visit, the plainest first. */
export function selectorsOf(element: HtmlElement, attribute: string, part: Part | null): readonly string[] {
  const own = ownSelector(element, attribute, part);
  const flash = flashAround(element);
  if (flash !== undefined && element.name === 'a') return [`${labelOf(flash)} ${own}`];
  const contexts = withAncestors(element)
    .slice(1)
    .flatMap((outer) => {
      const { action, name } = outer.attribs;
      if (outer.name === 'form' && action !== undefined && !/\d/.test(action))
        return [`form[action=${quoted(action)}]`];
      if (outer.name === 'select' && name !== undefined) return [`select[name=${quoted(name)}]`];
      return /[#.]/.test(labelOf(outer)) ? [labelOf(outer)] : [];
    });
  const within = contexts.slice(0, 6).map((context) => `${context} ${own}`);
  if (element.name === 'option') return within.slice(0, 1);
  const label = /[#.].*/.exec(labelOf(element))?.[0];
  return [own, ...(label === undefined ? [] : [own + label]), ...within];
}

/**
 * Returns a function that builds the element's selector from a quoted text that its row shows. Returns null if
 * the row does not show the text.
 */
export function selectorByText(
  element: HtmlElement,
  attribute: string,
  part: Part | null,
  text: string,
): ((template: string) => string) | null {
  const lineage = withAncestors(element).slice(0, 6);
  const rowAt = lineage.findIndex(({ name }) => /^(?:tr|li|option|article)$/.test(name));
  const at = lineage.slice(0, rowAt === -1 ? 4 : rowAt + 1).findIndex((each) => textIn(each).includes(text));
  if (at === -1) return null;
  const own = element.name === 'option' ? 'option' : ownSelector(element, attribute, part);
  // The selector names each level, because outer elements contain the text too.
  const [row = '', ...inner] = [own, ...lineage.slice(1, at + 1).map(({ name }) => name)].reverse().map(literal);
  return (template) => [`${row}:contains(${template})`, ...inner].join(' > ');
}
