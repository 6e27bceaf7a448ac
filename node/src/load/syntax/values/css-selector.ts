import { parse, SelectorType, type Selector } from 'css-what';
import { clip } from '../../../lib/text/clip.ts';
import { planLimits } from '../../plan/limits.ts';
import { scanTemplate, sampleText } from '../template.ts';
import { orNull } from '../../../lib/or-null.ts';

/** The pseudo-classes that need no browser, unlike `:hover`. css-select supports them all. */
const pseudoClasses = [
  'first-child',
  'last-child',
  'only-child',
  'first-of-type',
  'last-of-type',
  'only-of-type',
  'empty',
  'root',
  'checked',
  'disabled',
  'enabled',
  'selected',
];
const withPosition = ['nth-child', 'nth-last-child', 'nth-of-type', 'nth-last-of-type'];
const withText = ['contains', 'icontains'];
const withSelector = ['not', 'is', 'where', 'has'];

/** Stands for a variable. It is valid wherever a name is. */
const variableMark = 'variable';

/** Returns why a CSS selector is unusable, or null. The message omits the selector, which may quote a page. */
export function cssSelectorProblem(text: string): string | null {
  if (text.length > planLimits.expressionLength)
    return `is longer than ${planLimits.expressionLength} characters; write a shorter selector`;
  try {
    const unknown = unknownIn(parse(sampleText(scanTemplate(text).parts, variableMark)));
    if (unknown === null) return null;
    if (withPosition.includes(unknown.slice(1)))
      return `contains ${unknown} without a valid position; write, for example, ${unknown}(2), odd, 2n+1 or a variable`;
    const known = [...pseudoClasses, ...withPosition, ...withText, ...withSelector].map((name) => `:${name}`);
    return `contains ${clip(unknown, 30)}, which is not supported; use ${known.join(', ')}`;
  } catch {
    return 'is not a valid CSS selector; write, for example, input[name="csrf"]';
  }
}

/** Returns whether a variable stands in a position, as in `:nth-child(${n})`. Its value may make the selector invalid. */
export const hasVariablePosition = (text: string): boolean => /:nth-[a-z-]+\([^()]*\$\{/i.test(text);

/** Returns whether a selector is still valid with the values of its variables. */
export const isValidSelector = (rendered: string): boolean =>
  orNull(() => unknownIn(parse(rendered), '?') === null) === true;

/** `position` replaces each variable in a position. */
function unknownIn(alternatives: readonly (readonly Selector[])[], position = '1'): string | null {
  for (const selector of alternatives.flat()) {
    if (selector.type === SelectorType.PseudoElement) return `::${selector.name}`;
    if (selector.type === SelectorType.ColumnCombinator) return '||';
    if ('namespace' in selector && selector.namespace !== null) return 'a namespace';
    if (selector.type !== SelectorType.Pseudo) continue;
    const { name, data } = selector;
    const isKnown =
      data === null
        ? pseudoClasses.includes(name)
        : typeof data === 'string'
          ? withText.includes(name) ||
            (withPosition.includes(name) && isPosition.test(data.replaceAll(variableMark, position)))
          : withSelector.includes(name);
    const inner = Array.isArray(data) ? unknownIn(data, position) : null;
    if (!isKnown || inner !== null) return inner ?? `:${name}`;
  }
  return null;
}

/** Matches a position such as `2`, `odd`, `3n` or `-n + 4`. */
const isPosition = /^\s*(?:odd|even|[+-]?\d+|[+-]?\d*n(?:\s*[+-]\s*\d+)?)\s*$/i;
