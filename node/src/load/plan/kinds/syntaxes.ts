import { grpc, grpcKeys } from './grpc/parse-grpc.ts';
import type { Step } from './kinds.ts';
import { request, requestKeys } from './request/parse-request.ts';
import { websocket, webSocketKeys } from './websocket/parse-websocket.ts';
import { receive, send, messageStepKeys } from './message/parse-message.ts';
import { call, callKeys } from './call/parse-call.ts';

/** The schemas of the keys that the kinds add to a step. */
export const kindKeys = { ...requestKeys, ...grpcKeys, ...webSocketKeys, ...messageStepKeys, ...callKeys };

export const syntaxes = { request, grpc, websocket, send, receive, call } satisfies Record<Step['kind'], unknown>;
