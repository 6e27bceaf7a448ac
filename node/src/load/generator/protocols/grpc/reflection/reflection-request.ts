import { monotonicMs } from '../../../../../lib/clock.ts';
import { type GrpcStep, omit, type ReflectedCall, trustedOrigins, headerNamesOf } from '../../../../plan/steps.ts';
import type { NameValue, Plan } from '../../../../plan/plan.ts';
import { parseTemplate } from '../../../../syntax/template.ts';
import type { TrafficMask } from '../../../../secrets/traffic-mask.ts';
import type { HttpClient } from '../../../http/client.ts';
import { HeaderSelection } from '../../../http/header-selection.ts';
import type { HttpRequest } from '../../../http/request.ts';
import type { RunContext } from '../../../run-context.ts';
import { Variables } from '../../../scenario/values/variables.ts';
import { RequestTemplate } from '../../request/request-template.ts';
import { grpcHeaders } from '../call-reader.ts';
import { asCall } from '../grpc-protocol.ts';
import { addProto, type ReflectionRequest, reflectionTimeoutMs } from './reflection-client.ts';

const parseOptions = { isHead: false, keepBody: false, keepHeaders: HeaderSelection.of(grpcHeaders) };

/**
 * Builds the request for the definitions of a call, with the address, metadata and `auth` of that call. It leaves out the
 * metadata that has no value before the run. Rejects if the address or `reflectMetadata` has none.
 */
export async function reflectionRequest(
  plan: Plan,
  { scenario, step }: ReflectedCall,
  context: RunContext,
  http: HttpClient,
): Promise<ReflectionRequest> {
  const variables = new Variables(context);
  variables.begin(0, 0);
  const maskFor = (sent: readonly NameValue[]): TrafficMask => {
    const headers = sent.map(({ name, value }) => `${name}: ${value}`);
    return context.runSecrets.maskFor({ variables: [], secrets: variables.secrets(), headers, sent: [] });
  };
  const hasValue = ({ value }: NameValue): boolean => variables.render(parseTemplate(value)) !== null;
  const asking = withReflectMetadata(step, hasValue);
  const general = { ...plan, headers: plan.headers.filter(hasValue) };
  const template = new RequestTemplate(general, asking, parseOptions, (url) => http.origin(url, true, 'http2'));
  let request: HttpRequest | null = template.render(variables, Math.random);
  if (request === null) {
    const why = maskFor([]).excerpt(variables.problem);
    throw new Error(`reflection comes before the setup and the first iteration, when ${why}; ${addProto}`);
  }
  const auth = trustedOrigins(plan).includes(request.origin.id) ? context.authOf(scenario, asking) : null;
  const credentials = (await auth?.credentials(variables, monotonicMs())) ?? [];
  if (!('reason' in credentials)) request = { ...request, headers: [...request.headers, ...credentials] };
  return {
    request: asCall(request, asking, reflectionTimeoutMs),
    mask: maskFor(request.headers),
    authProblem: 'reason' in credentials ? credentials.reason : null,
  };
}

function withReflectMetadata(step: GrpcStep, hasValue: (header: NameValue) => boolean): GrpcStep {
  const { headers, withoutHeaders = [] } = step.reflection!;
  const replaced = headerNamesOf({ ...step, headers, withoutHeaders });
  return {
    ...omit(step, 'hasSteps'),
    message: '{}',
    headers: [...step.headers.filter((each) => !replaced.has(each.name.toLowerCase()) && hasValue(each)), ...headers],
    // A step that replaces a general header or `auth` may do so to keep that credential from its server.
    withoutHeaders: [...headerNamesOf(step), ...withoutHeaders],
  };
}
