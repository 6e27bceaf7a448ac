import { parse, SelectorType, type Selector } from 'css-what';
import { clip } from '../../../lib/text/clip.ts';
import { planLimits } from '../limits.ts';
import { scanTemplate, sampleText } from '../template/template.ts';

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

/** Returns why a CSS selector is unusable, or null. The message omits the selector, which may quote a page. */
export function cssSelectorProblem(text: string): string | null {
  if (text.length > planLimits.expressionLength)
    return `is longer than ${planLimits.expressionLength} characters; write a shorter selector`;
  try {
    const unknown = unknownIn(parse(sampleText(scanTemplate(text).parts, 'a')));
    if (unknown === null) return null;
    const known = [...pseudoClasses, ...withPosition, ...withText, ...withSelector].map((name) => `:${name}`);
    return `contains ${clip(unknown, 30)}, which is not supported; use ${known.join(', ')}`;
  } catch {
    return 'is not a valid CSS selector; write, for example, input[name="csrf"]';
  }
}

function unknownIn(alternatives: readonly (readonly Selector[])[]): string | null {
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
          ? withText.includes(name) || (withPosition.includes(name) && isPosition.test(data))
          : withSelector.includes(name);
    const inner = Array.isArray(data) ? unknownIn(data) : null;
    if (!isKnown || inner !== null) return inner ?? `:${name}`;
  }
  return null;
}

/** Matches a position such as `2`, `odd`, `3n` or `-n + 4`. */
const isPosition = /^\s*(?:odd|even|[+-]?\d+|[+-]?\d*n(?:\s*[+-]\s*\d+)?)\s*$/i;
