import { Extractor, whyMissing } from '../../generator/scenario/response/extractor.ts';
import type { ResponseView } from '../../generator/scenario/response/response-view.ts';
import type { Variables } from '../../generator/scenario/values/variables.ts';
import type { Extraction } from '../../plan/plan.ts';

export interface ExtractedValue {
  readonly name: string;
  /** Null if the response does not have it. */
  readonly value: string | null;
  /** Why there is no value, if the reason is another than its absence. */
  readonly problem?: string;
}

/** The extractor of the generators, which also reports what each extraction has found. */
export class RecordingExtractor extends Extractor {
  readonly #single: readonly { readonly extraction: Extraction; readonly extractor: Extractor }[];
  readonly #onValue: (found: ExtractedValue) => void;

  constructor(extractions: readonly Extraction[], onValue: (found: ExtractedValue) => void) {
    super(extractions);
    this.#single = extractions.map((extraction) => ({ extraction, extractor: new Extractor([extraction]) }));
    this.#onValue = onValue;
  }

  override extract(view: ResponseView, variables: Variables): number {
    let failed = 0;
    for (const { extraction, extractor } of this.#single) {
      const missing = extractor.extract(view, variables);
      failed += missing;
      const { name } = extraction;
      const value = missing > 0 ? null : (variables.get(name) ?? null);
      const problem = missing > 0 ? whyMissing(extraction, view) : null;
      this.#onValue({ name, value, ...(problem !== null && { problem }) });
    }
    return failed;
  }
}
