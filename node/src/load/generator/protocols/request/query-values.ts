import { convertInPieces, spend } from '../../../syntax/expression/budget.ts';
import type { Template } from '../../../syntax/template.ts';

/**
 * Returns a path, or the text of a form, whose values after a `=` are percent-encoded. A variable in any other place
 * stands for a part of the URL, such as a link or a whole query.
 */
export function withEncodedValues(template: Template, kind: 'path' | 'form'): Template {
  let inQuery = kind === 'form';
  let inValue = false;
  return template.map((part, at) => {
    if (typeof part !== 'string') return inValue ? { ...part, encode: encodeValue } : part;
    for (const [sign] of part.matchAll(/[?&=]/g)) {
      if (sign === '=') inValue = inQuery;
      else if (sign === '&') inValue = false;
      // In `${link}&page=${n}`, the question mark comes with the link.
      inQuery ||= sign === '?' || (sign === '&' && at > 0);
    }
    return part;
  });
}

/** Keeps valid escapes, so that data may already be encoded, and the signs that have no meaning within a value. */
function encodeValue(text: string): string {
  if (!/[^\w.~!$'()*,/:=?@-]/.test(text)) return text;
  spend(20 * text.length);
  // An escape may span two pieces, so stray percent signs are found in the whole text.
  return convertInPieces(text.replace(/%(?![\da-f]{2})/gi, '%25'), (piece) =>
    piece.toWellFormed().replace(/[^\w.~!$'()*,/:=?@%-]+/g, encodeURIComponent),
  );
}
