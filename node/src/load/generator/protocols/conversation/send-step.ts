import { TuttiError } from '../../../../lib/errors.ts';
import type { ProtocolParts } from '../protocol-parts.ts';
import { compileBody } from '../request/request-body.ts';
import type { StepContext } from '../../scenario/step-protocol.ts';
import { entryOf } from './message-text.ts';
import type { OpenSocket } from '../websocket/open-socket.ts';
import { SocketWait, type WaitOptions } from './message-wait.ts';
import type { SendStep } from '../../../plan/kinds/websocket/step.ts';

/** Starts a step inside a WebSocket. */
export type StartOnSocket = (context: StepContext, socket: OpenSocket, nowMs: number) => void;

/** Waits until a target that reads slowly has accepted the message, so that unsent messages cannot fill the memory. */
class BlockedSend extends SocketWait {
  override onDrain(nowMs: number): void {
    this.finish(null, '', nowMs);
  }

  override timeOut(nowMs: number): void {
    this.socket.cut('timeout_error', 'the target has stopped reading the WebSocket', nowMs);
  }
}

/** Compiles a `send` step, which counts as a request without a time. Throws PLAN_INVALID if it sends a large file. */
export function compileSend(step: SendStep, { plan, transcript }: ProtocolParts, options: WaitOptions): StartOnSocket {
  const body = compileBody(step, plan)!;
  const isBinary = step.binary === true;
  if (body.isFixed && !Buffer.isBuffer(body.render(null, null)))
    throw new TuttiError('PLAN_INVALID', `step "${step.name}": the file is too large for a WebSocket message`);
  return (context, socket, nowMs) => {
    const { variables, random, measured, plannedMs } = context;
    const rendered = body.render(variables, random) as Buffer | null;
    if (rendered === null) return context.end('template_error', variables.problem, nowMs);
    const data = isBinary && step.body !== null ? fromBase64(rendered.toString()) : rendered;
    if (data === null) return context.end('template_error', 'the message is not valid base64', nowMs);
    if (socket.end !== null) {
      socket.unreportedFailure = null;
      return context.end(socket.end.category, socket.end.reason, nowMs);
    }
    transcript?.(context, entryOf('sent', { data, isBinary }));
    const isTaken = socket.send(data, isBinary, plannedMs);
    if (!isTaken) return new BlockedSend(context, socket, socket.cause, options, nowMs).start();
    measured.latenessUs.record((socket.cause.sentAtMs - plannedMs) * 1000);
    context.end(null, '', socket.cause.sentAtMs);
  };
}

const fromBase64 = (text: string): Buffer | null =>
  /^[\w+/\s-]*(?:=\s*){0,2}$/.test(text) ? Buffer.from(text, 'base64') : null;
