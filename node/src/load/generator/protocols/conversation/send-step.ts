import { TuttiError } from '../../../../lib/errors.ts';
import type { MessageSpec, SendStep } from '../../../plan/steps.ts';
import type { Plan } from '../../../plan/plan.ts';
import { systemLoop } from '../../event-loop.ts';
import type { StepContext } from '../../scenario/step-protocol.ts';
import { JsonTemplate } from '../../scenario/values/json-template.ts';
import type { ProtocolParts } from '../protocol-parts.ts';
import { compileBody } from '../request/request-body.ts';
import type { Conversation } from './conversation.ts';
import { entryOf, JsonPayload, type Payload } from './message-text.ts';
import { MessageWait, type WaitOptions } from './message-wait.ts';

export type StartInConversation = (context: StepContext, conversation: Conversation, nowMs: number) => void;

/** Returns a message, or why it cannot be built. */
export type RenderMessage = (context: Pick<StepContext, 'variables' | 'random'>) => Payload | string;

/** Throws PLAN_INVALID if the message is a large file. `name` is the name of its step. */
export function compileMessage(spec: MessageSpec, name: string, plan: Plan): RenderMessage {
  const isBinary = spec.binary === true;
  if (spec.content?.type === 'json' && !isBinary) {
    const template = new JsonTemplate(spec.content.text);
    return ({ variables }) => variables.bounded(() => JsonPayload.render(template, variables)) ?? variables.problem;
  }
  const body = compileBody(spec, plan)!;
  if (body.isFixed && !Buffer.isBuffer(body.render(null, null)))
    throw new TuttiError('PLAN_INVALID', `step "${name}": the file is too large for a message`);
  return ({ variables, random }) => {
    const rendered = body.render(variables, random) as Buffer | null;
    if (rendered === null) return variables.problem;
    const data = isBinary && spec.body !== null ? fromBase64(rendered.toString()) : rendered;
    return data === null ? 'the message is not valid base64' : { data, isBinary };
  };
}

const fromBase64 = (text: string): Buffer | null =>
  /^[\w+/\s-]*(?:=\s*){0,2}$/.test(text) ? Buffer.from(text, 'base64') : null;

/** Waits until a target that reads slowly has accepted the message, so that unsent messages cannot fill the memory. */
class BlockedSend extends MessageWait {
  override onDrain(nowMs: number): void {
    this.finish(null, '', nowMs);
  }

  override timeOut(nowMs: number): void {
    this.conversation.cut('timeout_error', 'the target has stopped reading messages', nowMs);
  }
}

/** Compiles a `send` step, which counts as a request without a time. Throws PLAN_INVALID if it sends a large file. */
export function compileSend(step: SendStep, parts: ProtocolParts, options: WaitOptions): StartInConversation {
  const render = compileMessage(step, step.name, parts.plan);
  const loop = parts.platform.loop ?? systemLoop;
  return (context, conversation, nowMs) => {
    const { measured, plannedMs } = context;
    const message = render(context);
    if (typeof message === 'string') return context.end('template_error', message, nowMs);
    if (conversation.end !== null) {
      conversation.noteReported();
      return context.end(conversation.end.category, conversation.end.reason, nowMs);
    }
    const sentAtMs = loop.nowMs();
    const isAccepted = conversation.write(message);
    if (typeof isAccepted === 'string') return context.end('template_error', isAccepted, nowMs);
    context.recorder?.request({ path: '', headers: [], body: message.data });
    parts.transcript?.(context, entryOf('sent', message));
    conversation.noteSend({ plannedMs, sentAtMs });
    if (!isAccepted) return new BlockedSend(context, conversation, conversation.cause, options, nowMs).start();
    measured.latenessUs.record((sentAtMs - plannedMs) * 1000);
    context.end(null, '', sentAtMs);
  };
}
