import { systemLoop } from '../../event-loop.ts';
import type { Exchange } from '../../http/exchange.ts';
import { HeaderSelection } from '../../http/header-selection.ts';
import type { ProtocolParts } from '../protocol-parts.ts';
import type { Reading } from '../request/call.ts';
import { RequestSender } from '../request/request-sender.ts';
import { RequestTemplate } from '../request/request-template.ts';
import type { Response } from '../../response.ts';
import type { Extractor } from '../../scenario/response/extractor.ts';
import type { Protocol, StartStep, StepContext, StepNeeds } from '../../scenario/step-protocol.ts';
import type { ResponseChecker } from '../../scenario/response/response-checker.ts';
import { handshakeHeaders, handshakeProblem, withUpgrade } from './handshake.ts';
import { OpenSocket, SocketSet } from './open-socket.ts';
import type { WebSocketStep } from '../../../plan/steps.ts';
import { ConversationProtocol } from '../conversation/conversation-protocol.ts';
import { compileKeepAlive } from './keep-alive.ts';

export const createProtocol = (parts: ProtocolParts): Protocol => new WebSocketProtocol(parts);

/** Opens WebSockets. The handshake is an HTTP request like any other. */
class WebSocketProtocol extends ConversationProtocol {
  readonly #sender = new RequestSender(this.parts.plan, this.parts.client, this.parts.examples);
  readonly #sockets = new SocketSet(this.parts.platform.loop ?? systemLoop);

  /** A flooded socket always has a backlog, which must not hold other users back. */
  override get waitingSinceMs(): number {
    return this.#sockets.ready.first?.unparsedSinceMs ?? Infinity;
  }

  compile(step: WebSocketStep, checker: ResponseChecker, _extractor: Extractor, needs: StepNeeds): StartStep {
    const { plan, client, examples } = this.parts;
    const parseOptions = {
      isHead: false,
      keepBody: needs.body,
      keepErrorBody: examples?.hasBodies === true,
      keepHeaders: HeaderSelection.of(['set-cookie', ...handshakeHeaders, ...needs.headers]),
    };
    const template = new RequestTemplate(plan, step, parseOptions, (url, dynamic) =>
      client.origin(url, dynamic, 'upgrade'),
    );
    const iap = { readsSignIn: false, checker };
    // Browsers do not follow a redirect of the handshake either.
    const send = this.#sender.compile(step, { timeoutMs: needs.timeoutMs, followedStatuses: [], iap });
    const keepAliveFor = compileKeepAlive(step, this.parts);
    const open = (context: StepContext, response: Response, exchange: Exchange, nowMs: number): Reading => {
      const [connection, request] = [exchange.upgraded!, exchange.request!];
      exchange.upgraded = null;
      const reason = handshakeProblem(request, response);
      if (reason !== null) {
        connection.destroy();
        return { response, reason, failure: 'protocol_error' };
      }
      const [subprotocol = ''] = response.headers('sec-websocket-protocol');
      // The exchange is reused for other requests.
      const server = { head: exchange.head, oneOfAddresses: exchange.oneOfAddresses };
      const own = { connection, request, server, onClose: step.onClose, keepAlive: keepAliveFor?.(context) ?? null };
      context.open(new OpenSocket(this.#sockets, { parts: this.parts, context, subprotocol, ...own }, nowMs));
      return { response };
    };
    return (context, nowMs) => {
      const request = template.forAttempt(context);
      if (request === null) return context.end('template_error', context.variables.problem, nowMs);
      send(context, withUpgrade(request, step.subprotocols ?? []), {
        finish: (response, atMs, exchange) =>
          response.status === 101 ? open(context, response, exchange, atMs) : refusal(response, checker),
      });
    };
  }
}

function refusal(response: Response, checker: ResponseChecker): Reading {
  const { status } = response;
  if (status >= 400 || checker.expects(status)) return { response };
  const reason = `the target responded with status ${status} instead of opening a WebSocket; check the path`;
  return { response, reason, failure: 'protocol_error' };
}
