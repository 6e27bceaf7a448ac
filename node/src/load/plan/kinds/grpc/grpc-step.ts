import { expression, json, template } from '../declare.ts';
import { headerFields } from '../request/request-step.ts';
import { noBody, omit, type RequestSpec, type StepBase, type StepKind, type TargetSpec } from '../kind.ts';
import { grpcStatuses } from '../../statuses.ts';

/** A gRPC call. Its `headers` are the metadata. */
export interface GrpcStep extends StepBase, Pick<TargetSpec, 'headers' | 'withoutHeaders'> {
  readonly kind: 'grpc';
  /** A template for the URL of the server. Empty for the server of `baseUrl`. */
  readonly url: string;
  /** The service and its method, as in `shop.Catalog/Get`. */
  readonly rpc: string;
  /** A JSON template for the request message. */
  readonly message: string;
  /** The position of the definitions in `protos` of the plan. */
  readonly proto: number;
  /** Present if the definitions come from the server. These headers take precedence in the request for them. */
  readonly reflection?: Pick<TargetSpec, 'headers' | 'withoutHeaders'>;
  /** The condition on a `message` that ends the server's stream. */
  readonly until?: string;
  /** Present if the call stays open for inner steps. */
  readonly hasSteps?: true;
}

/** Returns `shop.Catalog/Get` also for `shop.Catalog.Get`, as ghz and grpcurl write it, and for `/shop.Catalog/Get`. */
export const rpcOf = (written: string): string => written.replace(/^\//, '').replace(/\.(?=\w+$)/, '/');

/** Returns the HTTP/2 request of a call. The generator encodes its JSON body as Protocol Buffers. */
const callRequest = ({ url, rpc, headers, withoutHeaders, message }: GrpcStep): RequestSpec => ({
  method: 'POST',
  path: `${url}/${rpc}`,
  queryParams: [],
  headers,
  ...(withoutHeaders && { withoutHeaders }),
  ...noBody,
  content: { type: 'json', text: message },
});

export const grpc: StepKind<GrpcStep> = {
  opensScope: 'withSteps',
  statuses: grpcStatuses,
  connection: 'http2',
  protocolOf: () => 'gRPC',
  requestOf: callRequest,
  fields: {
    url: template('path', 'grpc.url'),
    rpc: null,
    ...headerFields('header', 'grpc.metadata'),
    message: json('body', 'grpc.message'),
    reflection: headerFields('reflection', 'grpc.reflectMetadata'),
    until: expression('condition', 'grpc.until'),
  },
  restore: ({ path, content, proto = 0, ...stored }) => ({
    ...omit(stored, 'method', 'queryParams', 'body', 'bodyBytes'),
    kind: 'grpc',
    url: path.split('/').slice(0, -2).join('/'),
    rpc: path.split('/').slice(-2).join('/'),
    message: content?.type === 'json' ? content.text : '{}',
    proto,
  }),
};
