import { planLimits } from '../limits.ts';
import type { Finding } from '../problems.ts';
import { rowKeys, stepsAt, type RawStep } from '../raw-steps.ts';
import { at, entriesAt, listAt } from '../raw-values.ts';
import { variableNameProblem } from '../schema/response.ts';
import { isGrpcStatus, parseExpectedStatus } from '../values/statuses.ts';

const receiving = ['extract', 'assertions', 'timeout', 'onFailure'];
/** What a step can do, and the keys that go with it. */
const keysOfAction: Readonly<Record<string, readonly string[]>> = {
  request: [...receiving, 'stream', 'followRedirects', 'cache'],
  grpc: [...receiving, 'cache'],
  websocket: ['extract', 'assertions', 'timeout', 'steps'],
  send: ['onFailure'],
  receive: receiving,
  set: [],
  parallel: [],
  steps: [],
};
const actions = Object.keys(keysOfAction);
const dependentKeys = [...new Set(Object.values(keysOfAction).flat())].filter((key) => key !== 'steps');

/** What surrounds a step. */
interface Surroundings {
  readonly depth: number;
  /** `parallel` means that the steps are branches of a parallel block within the socket. */
  readonly socket: 'none' | 'open' | 'parallel';
}

/** Finds keys of steps that do not go together or do not belong where they are, and flows beyond the limits. */
export function keyFindings(
  steps: readonly RawStep[],
  around: Surroundings = { depth: 1, socket: 'none' },
): readonly Finding[] {
  return steps.flatMap((raw) => {
    const { step, path } = raw;
    if (typeof step !== 'object' || step === null || Array.isArray(step)) return [];
    const inner = ['parallel', 'steps', 'else'].flatMap((key): readonly Finding[] => {
      if (at(step, key) === undefined) return [];
      if (around.depth === planLimits.flowDepth)
        return [
          {
            path: [...path, key],
            at: 'key',
            message: `steps are nested more than ${planLimits.flowDepth} levels deep; join conditions with &&, or split the scenario`,
          },
        ];
      const opens = key === 'steps' && at(step, 'websocket') !== undefined;
      const socket = opens ? 'open' : key === 'parallel' && around.socket === 'open' ? 'parallel' : around.socket;
      return keyFindings(stepsAt(step, key, path), { depth: around.depth + 1, socket });
    });
    return [
      ...actionFindings(raw),
      ...socketFindings(raw, around),
      ...controlFindings(raw),
      ...statusFindings(raw),
      ...inner,
    ];
  });
}

const atKey = ({ path }: RawStep, keys: string | readonly string[], message: string): Finding => ({
  path: [...path, keys].flat(),
  at: 'key',
  message,
});
const missing = ({ path }: RawStep, keys: string | readonly string[], message: string): Finding => ({
  path: [...path, keys].flat(),
  at: 'parent',
  message: `is missing; ${message}`,
});

function actionFindings(raw: RawStep): readonly Finding[] {
  const has = (key: string): boolean => at(raw.step, key) !== undefined;
  const [action, ...others] = actions.filter(has);
  if (action === undefined) {
    const isBlock = has('if') || has('forEach');
    return [
      isBlock
        ? missing(raw, 'steps', 'add "steps" or "request"')
        : missing(raw, 'request', 'add "request", a mapping with method and path'),
    ];
  }
  const allowed = keysOfAction[action]!;
  const findings = [
    ...others
      .filter((key) => !allowed.includes(key))
      .map((key) => atKey(raw, key, `cannot be combined with ${action}; give each a step of its own`)),
    ...dependentKeys
      .filter((key) => has(key) && !allowed.includes(key))
      .map((key) => {
        const fitting = rowKeys.filter((each) => keysOfAction[each]!.includes(key));
        return atKey(raw, key, `has no effect beside "${action}"; move it to a step with ${fitting.join(' or ')}`);
      }),
  ];
  if (action !== 'set') return findings;
  if (has('name'))
    findings.push(atKey(raw, 'name', 'has no effect beside "set", which reports do not show; remove it'));
  for (const [name] of entriesAt(raw.step, 'set')) {
    const problem = variableNameProblem(name);
    if (problem !== null) findings.push(atKey(raw, ['set', name], problem));
  }
  return findings;
}

function socketFindings(raw: RawStep, { socket }: Surroundings): readonly Finding[] {
  const findings: Finding[] = [];
  if (at(raw.step, 'websocket') !== undefined && socket !== 'none')
    findings.push(
      atKey(
        raw,
        'websocket',
        'is inside another WebSocket; open them one after the other, or in the branches of "parallel"',
      ),
    );
  for (const key of ['send', 'receive']) {
    if (at(raw.step, key) === undefined || socket === 'open') continue;
    const message =
      socket === 'none'
        ? 'needs an open WebSocket; put it into the "steps" of a step with "websocket"'
        : 'cannot run in "parallel", because the messages of a WebSocket have one order; move it out';
    findings.push(atKey(raw, key, message));
  }
  const send = at(raw.step, 'send');
  const given = ['text', 'json', 'base64', 'file'].filter((key) => at(send, key) !== undefined);
  if (typeof send === 'object' && send !== null && given.length !== 1)
    findings.push(atKey(raw, 'send', 'needs exactly one of text, json, base64 and file'));
  return findings;
}

function controlFindings(raw: RawStep): readonly Finding[] {
  const has = (key: string): boolean => at(raw.step, key) !== undefined;
  const findings: Finding[] = [];
  if (has('else') && !has('if'))
    findings.push(atKey(raw, 'else', 'needs an "if" in the same step; remove the "-" before it'));
  if (has('cache') && (has('repeat') || has('forEach')))
    findings.push(atKey(raw, 'cache', 'would answer all rounds of the loop but the first; remove it'));
  const repeat = at(raw.step, 'repeat');
  if (typeof repeat !== 'object' || repeat === null) return findings;
  if (has('forEach'))
    findings.push(atKey(raw, 'repeat', 'cannot be combined with forEach; put one loop into the "steps" of the other'));
  const [until, max, times] = ['until', 'max', 'times'].map((key) => at(repeat, key) !== undefined);
  if (times && (until || max))
    findings.push(
      atKey(
        raw,
        ['repeat', 'times'],
        'cannot be combined with until or max; write either "times", or "until" and "max"',
      ),
    );
  else if (!times && !until) findings.push(missing(raw, ['repeat', 'until'], 'add "until" and "max", or "times"'));
  else if (until && !max)
    findings.push(missing(raw, ['repeat', 'max'], 'add "max", the number of rounds after which the step fails'));
  return findings;
}

/** Finds expected statuses that the protocol of the step does not have. */
function statusFindings({ step, path }: RawStep): readonly Finding[] {
  const isGrpc = at(step, 'grpc') !== undefined;
  return listAt(step, 'assertions').flatMap((assertion, index): readonly Finding[] => {
    const type = at(assertion, 'type');
    const place = [...path, 'assertions', index];
    if (at(step, 'receive') !== undefined && (type === 'statusCode' || type === 'headerExists'))
      return [
        {
          path: place,
          message:
            'cannot be judged, because a message has no status and no headers; move it to the step with "websocket"',
        },
      ];
    const expected = type === 'statusCode' ? parseExpectedStatus(at(assertion, 'expected')) : null;
    if (expected?.ok !== true || isGrpcStatus(expected.value) === isGrpc) return [];
    const message = isGrpc
      ? 'is a status of HTTP; for gRPC, write a name such as OK or NOT_FOUND'
      : 'is a status of gRPC; write a number such as 200';
    return [{ path: [...place, 'expected'], message }];
  });
}

/** Returns how many steps an iteration takes if all its loops run to their end. */
export function mostSteps(steps: readonly RawStep[]): number {
  return steps.reduce((sum, { step, path }) => {
    const [repeat, forEach] = [at(step, 'repeat'), at(step, 'forEach')];
    const rounds =
      at(repeat, 'times') ??
      at(repeat, 'max') ??
      (forEach === undefined ? 1 : (at(forEach, 'max') ?? planLimits.defaultElements));
    const inner = (key: string): number => mostSteps(stepsAt(step, key, path));
    const once = Math.max(1, inner('steps') + inner('parallel'));
    return (
      sum + Math.max(typeof rounds === 'number' ? Math.min(rounds, planLimits.rounds) * once : once, inner('else'))
    );
  }, 0);
}
