import { monotonicMs } from '../../../../../lib/clock.ts';
import { groupBy, shortList } from '../../../../../lib/collections.ts';
import { messageOf } from '../../../../../lib/errors.ts';
import { clip } from '../../../../../lib/text/clip.ts';
import { callProblems, similarMethod, typesInAnyOf } from '../../../../plan/reflection.ts';
import { methodsOf, unpackDefinitions } from '../../../../syntax/protobuf/protobuf.ts';
import { callsToReflect, omit, type ReflectedCall } from '../../../../plan/steps.ts';
import type { Plan } from '../../../../plan/plan.ts';
import { HttpClient, type HttpPlatform } from '../../../http/client.ts';
import { RunContext, type RunInputs } from '../../../run-context.ts';
import { addProto, ReflectionClient } from './reflection-client.ts';
import { reflectionRequest } from './reflection-request.ts';
import { ServerFiles } from './server-files.ts';

const expireEveryMs = 10;
const maxListedNames = 30;
const maxListedProblems = 5;

/**
 * Asks the servers of a plan for the definitions that it lacks, and checks its calls against them. Resolves with the
 * complete `protos` of the plan. Rejects with a message that names the step and the remedy, and shows no secrets.
 */
export async function reflect(plan: Plan, inputs: RunInputs, platform: HttpPlatform = {}): Promise<readonly string[]> {
  const context = new RunContext(plan, inputs, monotonicMs);
  const http = new HttpClient(omit(plan, 'connections'), platform);
  const timer = setInterval(() => http.expire(monotonicMs()), expireEveryMs);
  const protos = [...plan.protos!];
  try {
    for (const calls of groupBy(callsToReflect(plan), ({ step }) => String(step.proto)).values()) {
      const files = new ServerFiles();
      // A step with reflectMetadata goes first, so that the other steps of its service need not repeat that key.
      for (const call of calls.toSorted(
        (a, b) => b.step.reflection!.headers.length - a.step.reflection!.headers.length,
      )) {
        await reflectionRequest(plan, call, context, http)
          .then((request) => fetchCall(call, files, new ReflectionClient(http, request)))
          .catch((error: unknown) => {
            throw new Error(`step "${call.step.name}": ${messageOf(error)}`, { cause: error });
          });
      }
      const packed = files.pack();
      checkCalls(calls, packed);
      protos[calls[0]!.step.proto] = packed;
    }
    return protos;
  } finally {
    clearInterval(timer);
    http.close();
  }
}

const serviceOf = (rpc: string): string => rpc.slice(0, rpc.indexOf('/'));

async function fetchCall(call: ReflectedCall, files: ServerFiles, client: ReflectionClient): Promise<void> {
  const { rpc } = call.step;
  for (const symbol of [serviceOf(rpc), ...typesInAnyOf(call)]) await files.fetch(symbol, client);
  if (!files.methods().includes(rpc)) throw new Error(await whyUnknown(rpc, files, client));
}

/** Lists the methods of the service if it exists, or else all methods, or only the services if those are too many. */
async function whyUnknown(rpc: string, files: ServerFiles, client: ReflectionClient): Promise<string> {
  const service = serviceOf(rpc);
  const methodsIn = (services: readonly string[]): readonly string[] =>
    files.methods().filter((each) => services.includes(serviceOf(each)));
  const suggestion = (methods: readonly string[]): string => {
    const meant = similarMethod(rpc, methods);
    return meant === null ? '' : ` (did you mean "${clip(meant, 200)}"?)`;
  };
  const own = methodsIn([service]);
  if (own.length > 0) return `the server has no method ${rpc}${suggestion(own)}; this service has ${listed(own)}`;
  const services = (await client.services()).filter((each) => !each.startsWith('grpc.reflection.'));
  if (services.length === 0 || services.includes(service))
    return `the server's reflection does not describe ${service}; ${addProto}`;
  for (const each of services.slice(0, maxListedNames)) await files.fetch(each, client);
  const all = methodsIn(services);
  const isShort = all.length <= maxListedNames && new Set(all.map(serviceOf)).size === services.length;
  const choice = isShort ? `its methods are ${listed(all)}` : `its services are ${listed(services)}`;
  return `the server has no service ${service}${suggestion(all)}; ${choice}`;
}

const listed = (names: readonly string[]): string =>
  shortList(
    names.toSorted().map((name) => clip(name, 200)),
    maxListedNames,
  ).join(', ');

function checkCalls(calls: readonly ReflectedCall[], packed: string): void {
  const methods = methodsOf(unpackDefinitions(packed));
  const problems = calls.flatMap((call) => callProblems(methods.get(call.step.rpc)!, call));
  if (problems.length > 0) throw new Error(shortList(problems, maxListedProblems).join('; '));
}
