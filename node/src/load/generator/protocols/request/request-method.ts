import { parseTemplate } from '../../../syntax/template.ts';
import { hasVariableMethod, isKnownMethod, parseMethodValue } from '../../../syntax/values/methods.ts';
import type { Variables } from '../../scenario/values/variables.ts';

/** A message shortens a longer value, and no mask recognizes a secret that is cut off. */
const maxQuotedLength = 40;

/** Compiles the `method` of a step. Its result is null if a variable is not set, or if the value is not a method. */
export function compileMethod(method: string): (variables: Variables | null) => string | null {
  if (!hasVariableMethod({ method })) return () => method;
  const template = parseTemplate(method);
  return (variables) => {
    const reads = variables!.secretReads;
    const text = variables!.render(template);
    if (text === null) return null;
    const real = parseMethodValue(text);
    // No output masks a method.
    if (variables!.secretReads > reads && !(real.ok && isKnownMethod(real.value)))
      return variables!.refuse(template, 'is a secret, so it must be a standard method such as GET or POST');
    if (real.ok) return real.value;
    const why = text.length > maxQuotedLength ? '; give it one such as GET or POST' : `: ${real.message}`;
    return variables!.refuse(template, `is not a method that can be sent${why}`);
  };
}
