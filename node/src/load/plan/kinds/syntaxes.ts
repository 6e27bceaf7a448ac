import { grpc, grpcKeys } from './grpc/syntax.ts';
import type { Step } from './kinds.ts';
import { request, requestKeys } from './request/syntax.ts';
import { websocket, webSocketKeys } from './websocket/syntax.ts';
import { receive, send, messageStepKeys } from './message/syntax.ts';
import { call, callKeys } from './call/syntax.ts';

/** The schemas of the keys that the kinds add to a step. */
export const kindKeys = { ...requestKeys, ...grpcKeys, ...webSocketKeys, ...messageStepKeys, ...callKeys };

export const syntaxes = { request, grpc, websocket, send, receive, call } satisfies Record<Step['kind'], unknown>;
