import { expression, type Fields, json, template } from '../declare.ts';
import { noBody, type RequestSpec, type StepBase, type StepKind } from '../kind.ts';
import { httpStatuses } from '../../statuses.ts';

export interface RequestStep extends StepBase, RequestSpec {
  readonly kind: 'request';
  readonly followRedirects?: false;
  /** Present if the step also loads the resources of its page, from the page's origin and from `hosts`. */
  readonly resources?: { readonly hosts: readonly string[] };
  /** Present if the response is read as a stream of events. */
  readonly stream?: 'sse' | 'lines';
  /** The condition on an `event` that ends the stream. */
  readonly until?: string;
  /** The condition for the events that count for `firstEvent` and `eventGap`. */
  readonly where?: string;
  /** Present if the stream stays open for inner steps. */
  readonly hasSteps?: true;
}

export const headerFields = (
  ...declaration: Parameters<typeof template>
): Fields<Pick<RequestSpec, 'headers' | 'withoutHeaders'>> => ({
  headers: { name: null, value: template(...declaration) },
  withoutHeaders: null,
});

export const request: StepKind<RequestStep> = {
  opensScope: 'withSteps',
  statuses: httpStatuses,
  connection: 'pooled',
  protocolOf: ({ stream }) => (stream === undefined ? null : 'streams'),
  requestOf: (step) => step,
  fields: {
    method: template('method', 'request.method'),
    path: template('path', 'request.path'),
    queryParams: { name: null, value: template('query', 'request.queryParams') },
    ...headerFields('header', 'request.headers'),
    body: template('body', 'request.body'),
    content: {
      text: json('body', 'request.json'),
      fields: { name: template('name', 'request.form'), value: template('form', 'request.form') },
      parts: {
        name: template('name', 'request.multipart.name'),
        value: template('form', 'request.multipart.value', 'request.multipart.each'),
        filename: template('name', 'request.multipart.filename'),
        contentType: null,
      },
    },
    resources: null,
    until: expression('condition', 'stream.until'),
    where: expression('condition', 'stream.where'),
  },
  restore: (stored) => ({ ...stored, kind: 'request' }),
};

/** Returns a GET request without headers, assertions or think time. */
export function plainGet(name: string, path: string): RequestStep {
  const rest = { queryParams: [], headers: [], ...noBody, extract: [], assertions: [], thinkTime: null };
  return { kind: 'request', name, method: 'GET', path, ...rest };
}
