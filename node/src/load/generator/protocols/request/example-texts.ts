import { maxBodyLength, maxTextLength } from '../../../measure/examples.ts';
import type { RequestExample } from '../../../result/schema/report.ts';
import type { HttpRequest } from '../../http/request.ts';
import type { Response } from '../../response.ts';
import type { StepContext } from '../../scenario/step-protocol.ts';

// The texts of an example that come from the traffic, and so have to be masked.

export interface Traffic {
  readonly context: StepContext;
  /** As it was sent before any redirect. A call of code has no address. */
  readonly firstRequest: Partial<HttpRequest>;
  readonly response: Response | null;
  /** The headers by which it is split. They may be there without a response. */
  readonly head: Response | null;
  /** The server's address, if its host has several. */
  readonly address: string | null;
}

export const fitted = (text: string, maxLength = maxTextLength): string =>
  (text.length > maxLength ? `${text.slice(0, maxLength - 1)}…` : text).toWellFormed();

/** Returns the start of the body on one line. */
export const bodyOf = (context: StepContext, response: Response): string =>
  fitted(context.mask().excerpt(response.bodyText()).replace(/\s+/g, ' ').trim(), maxBodyLength);

/** Notes the address and the values of the splits. The returned function masks them, also after the step has ended. */
export function deferTexts(ended: Traffic, hasUrl: boolean): () => Pick<RequestExample, 'url' | 'splits'> {
  const { context, head, address } = ended;
  const { measured, splitter, splitValues } = context;
  const { origin, path = '' } = ended.firstRequest;
  const mask = context.deferMask();
  // The response is reused for the next request.
  const headers = new Map(splitter?.neededHeaders.map((name) => [name, head?.headers(name)]));
  return () => {
    const outcome = { response: { headers: (name: string) => headers.get(name) ?? [] }, address };
    const labels = Object.entries(splitter?.labelsOf({ measured, splitValues, mask }, outcome) ?? {});
    return {
      ...(hasUrl && origin && { url: fitted(mask().excerpt(mask().sent(origin.id + path))) }),
      ...(labels.length > 0 && { splits: labels.map(([name, value]) => ({ name, value })) }),
    };
  };
}
