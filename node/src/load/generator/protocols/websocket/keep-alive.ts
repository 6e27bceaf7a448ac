import { whyEvaluationFailed, withWorkLimit } from '../../../../lib/work-limit.ts';
import type { WebSocketStep } from '../../../plan/steps.ts';
import type { StepContext } from '../../scenario/step-protocol.ts';
import { compileCondition } from '../../scenario/values/expressions.ts';
import { entryOf, subjectOf, type Payload } from '../conversation/message-text.ts';
import { compileMessage, type RenderMessage } from '../conversation/send-step.ts';
import type { ProtocolParts } from '../protocol-parts.ts';

/** Builds the messages that one socket sends by itself. A text in place of a message says why it cannot be built. */
export interface KeepAlive {
  /** Undefined without a heartbeat. */
  readonly everyMs: number | undefined;
  heartbeat(): Payload | string;
  /** Returns null if no reply is meant for the message. */
  replyTo(message: Payload): Payload | string | null;
}

/** Compiles the replies and the heartbeat of a step. Returns null if it has neither. */
export function compileKeepAlive(
  { name, replies = [], heartbeat }: WebSocketStep,
  { plan, transcript }: ProtocolParts,
): ((context: StepContext) => KeepAlive) | null {
  if (replies.length === 0 && heartbeat === undefined) return null;
  const renderHeartbeat = heartbeat && compileMessage(heartbeat, name, plan);
  const compiled = replies.map((reply) => ({
    when: compileCondition(reply.when, 'message'),
    render: compileMessage(reply, name, plan),
  }));

  function build(context: StepContext, key: string, render: RenderMessage): Payload | string {
    try {
      const message = withWorkLimit(() => render(context));
      if (typeof message === 'string') return `${key}: ${message}`;
      transcript?.(context, { ...entryOf('sent', message, key), isAutomatic: true });
      return message;
    } catch (error) {
      return `${key}: ${whyEvaluationFailed(error)}`;
    }
  }

  return (context) => ({
    everyMs: heartbeat?.everyMs,
    heartbeat: () => build(context, 'heartbeat', renderHeartbeat!),
    replyTo(message) {
      if (compiled.length === 0) return null;
      const subject = subjectOf(message);
      // Other messages lack the fields that a condition reads, so an error only means that it does not hold.
      const reply = compiled.find(({ when }) => when.test(context.variables, subject) === true);
      return reply === undefined ? null : build(context, 'reply', reply.render);
    },
  });
}
