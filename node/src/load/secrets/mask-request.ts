import type { RequestSpec } from '../plan/steps.ts';
import { maskExpressionsIn } from './mask-expression.ts';
import { outsideVariables, PlanValueMask } from './plan-value-mask.ts';
import type { TrafficMask } from './traffic-mask.ts';

/**
 * Returns the method, the path and the query of a request as a shared plan spells them, such as
 * `GET /search?q=${term}&key=***`. `known` hides the credentials that the plan has in other places.
 */
export function maskRequest({ method, path, queryParams }: RequestSpec, known: TrafficMask): string {
  const mask = new PlanValueMask();
  const query = queryParams.map(
    ({ name, value }) => `${mask.prose(name)}=${mask.value(name, maskExpressionsIn(value))}`,
  );
  const rest = query.length === 0 ? '' : `${path.includes('?') ? '&' : '?'}${query.join('&')}`;
  return outsideVariables(
    `${mask.prose(maskExpressionsIn(method))} ${mask.url(maskExpressionsIn(path))}${rest}`,
    known,
  );
}
