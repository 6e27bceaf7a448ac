import { systemLoop } from '../../event-loop.ts';
import type { Exchange } from '../../http/exchange.ts';
import { HeaderSelection } from '../../http/header-selection.ts';
import type { ProtocolParts } from '../protocol-parts.ts';
import type { Reading } from '../request/call.ts';
import { ExamplePicker } from '../request/example-picker.ts';
import { RequestSender } from '../request/request-sender.ts';
import { RequestTemplate } from '../request/request-template.ts';
import type { Response } from '../../response.ts';
import type { Extractor } from '../../scenario/response/extractor.ts';
import type { Protocol, StartStep, StepContext, StepNeeds } from '../../scenario/step-protocol.ts';
import type { ResponseChecker } from '../../scenario/response/response-checker.ts';
import { handshakeHeaders, handshakeProblem, withUpgrade } from './handshake.ts';
import { OpenSocket, SocketSet } from './open-socket.ts';
import { compileReceive } from '../conversation/receive-step.ts';
import { compileSend } from '../conversation/send-step.ts';
import { SocketWaits } from '../conversation/message-wait.ts';
import type { ReceiveStep, SendStep, WebSocketStep } from '../../../plan/kinds/websocket/step.ts';

export const createProtocol = (parts: ProtocolParts): Protocol => new WebSocketProtocol(parts);

/** Runs the steps `websocket`, `send` and `receive`. The handshake is an HTTP request like any other. */
class WebSocketProtocol implements Protocol {
  readonly shortage = null;
  readonly #parts: ProtocolParts;
  readonly #sender: RequestSender;
  readonly #sockets: SocketSet;
  readonly #waits = new SocketWaits();
  #hasReceiveSteps = false;

  constructor(parts: ProtocolParts) {
    this.#parts = parts;
    this.#sender = new RequestSender(parts.plan, parts.client, parts.examples);
    this.#sockets = new SocketSet(parts.platform.loop ?? systemLoop);
  }

  get nextDeadlineMs(): number {
    return this.#waits.nextDeadlineMs;
  }

  /** A flooded socket always has a backlog, which must not hold other users back. */
  get waitingSinceMs(): number {
    return this.#sockets.ready.first?.unparsedSinceMs ?? Infinity;
  }

  compile(
    step: WebSocketStep | SendStep | ReceiveStep,
    checker: ResponseChecker,
    _extractor: Extractor,
    needs: StepNeeds,
  ): StartStep {
    if (step.kind === 'websocket') return this.#compileOpening(step, checker, needs);
    const { examples } = this.#parts;
    const { timeoutMs } = needs;
    const picker = examples && new ExamplePicker(examples);
    const options = { timeoutMs, picker, watch: this.#sender.watch, list: this.#waits.listFor(timeoutMs) };
    this.#hasReceiveSteps ||= step.kind === 'receive';
    const start =
      step.kind === 'send' ? compileSend(step, this.#parts, options) : compileReceive(step, this.#parts, options);
    return (context, nowMs) => {
      if (context.scope instanceof OpenSocket) start(context, context.scope, nowMs);
      else context.end('protocol_error', 'the target did not open the WebSocket', nowMs);
    };
  }

  expire(nowMs: number): void {
    this.#waits.expire(nowMs);
  }

  noteLongWaits(atMs: number): void {
    this.#waits.noteLongWaits(atMs);
  }

  close(loadEndMs: number): void {
    this.#waits.giveUp(loadEndMs, this.#sockets.loop.nowMs());
    for (const socket of this.#sockets.all) socket.abandon();
  }

  #compileOpening(step: WebSocketStep, checker: ResponseChecker, needs: StepNeeds): StartStep {
    const { plan, client, examples } = this.#parts;
    const parseOptions = {
      isHead: false,
      keepBody: needs.body,
      keepErrorBody: examples?.hasBodies === true,
      keepHeaders: HeaderSelection.of(['set-cookie', ...handshakeHeaders, ...needs.headers]),
    };
    const template = new RequestTemplate(plan, step, parseOptions, (url, dynamic) =>
      client.origin(url, dynamic, 'upgrade'),
    );
    // Browsers do not follow a redirect of the handshake either.
    const send = this.#sender.compile(step, { timeoutMs: needs.timeoutMs, followsRedirects: false });
    return (context, nowMs) => {
      const request = template.render(context.variables, context.random);
      if (request === null) return context.end('template_error', template.whyNot(context.variables), nowMs);
      send(context, withUpgrade(request, step.subprotocols ?? []), {
        finish: (response, atMs, exchange) =>
          response.status === 101 ? this.#open(context, response, exchange, atMs) : refusal(response, checker),
      });
    };
  }

  #open(context: StepContext, response: Response, exchange: Exchange, nowMs: number): Reading {
    const [connection, handshake] = [exchange.upgraded!, exchange.request!];
    exchange.upgraded = null;
    const reason = handshakeProblem(handshake, response);
    if (reason !== null) {
      connection.destroy();
      return { response, reason, failure: 'protocol_error' };
    }
    const parts = { connection, handshake, measured: context.measured, keepsMessages: this.#hasReceiveSteps };
    context.open(new OpenSocket(this.#sockets, parts, nowMs));
    return { response };
  }
}

function refusal(response: Response, checker: ResponseChecker): Reading {
  const { status } = response;
  if (status >= 400 || checker.expects(status)) return { response };
  const reason = `the target responded with status ${status} instead of opening a WebSocket; check the path`;
  return { response, reason, failure: 'protocol_error' };
}
