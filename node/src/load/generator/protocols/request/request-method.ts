import { parseTemplate } from '../../../syntax/template.ts';
import { hasVariableMethod, isKnownMethod, methodOfValue } from '../../../syntax/values/methods.ts';
import type { Variables } from '../../scenario/values/variables.ts';

/** Compiles the `method` of a step. Its result is null if a variable is not set, or if the value is not a method. */
export function compileMethod(method: string): (variables: Variables | null) => string | null {
  if (!hasVariableMethod({ method })) return () => method;
  const template = parseTemplate(method);
  return (variables) => {
    const reads = variables!.secretReads;
    const text = variables!.render(template);
    if (text === null) return null;
    const real = methodOfValue(text);
    if (real === null)
      return variables!.refuse(template, 'is not a method that can be sent; give it one such as GET or POST');
    // No output masks a method.
    if (variables!.secretReads > reads && !isKnownMethod(real))
      return variables!.refuse(template, 'is a secret, so it must be a standard method such as GET or POST');
    return real;
  };
}
