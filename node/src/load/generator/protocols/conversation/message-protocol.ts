import type { ReceiveStep, SendStep } from '../../../plan/steps.ts';
import type { Protocol, StartStep, StepNeeds } from '../../scenario/step-protocol.ts';
import type { ProtocolParts } from '../protocol-parts.ts';
import { ConversationProtocol } from './conversation-protocol.ts';
import { Conversation } from './conversation.ts';
import { compileReceive } from './receive-step.ts';
import { compileSend } from './send-step.ts';

export const createProtocol = (parts: ProtocolParts): Protocol => new MessageProtocol(parts);

/** Runs the steps `send` and `receive`, in conversations of any protocol. */
class MessageProtocol extends ConversationProtocol {
  compile(step: SendStep | ReceiveStep, _checker: unknown, _extractor: unknown, needs: StepNeeds): StartStep {
    const options = this.optionsFor(needs.timeoutMs);
    const start =
      step.kind === 'send' ? compileSend(step, this.parts, options) : compileReceive(step, this.parts, options);
    return (context, nowMs) => {
      if (context.scope instanceof Conversation) start(context, context.scope, nowMs);
      else context.end('protocol_error', 'the target did not open the socket or stream', nowMs);
    };
  }
}
