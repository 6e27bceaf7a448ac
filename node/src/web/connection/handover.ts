/** What the page takes along when it moves to another node, and how that is written down for the journey. */

/** What the user has entered and not yet sent. */
export interface Draft {
  /** The form that is open. */
  readonly form: 'plan' | 'load' | null;
  /** Null until the user changes the example. */
  readonly planText: string | null;
  readonly files: readonly DataFile[];
  /** The Idempotency-Key of the plan, so that it starts only once if the user sends it again to another node. */
  readonly key: string;
  /** The fields of the form that changes the load. An empty one changes nothing. */
  readonly amount: string;
  readonly duration: string;
}

export interface DataFile {
  readonly name: string;
  readonly base64: string;
}

export const emptyDraft: Draft = { form: null, planText: null, files: [], key: '', amount: '', duration: '' };

export interface Handover {
  readonly token: string | null;
  /** The node that stopped answering. Null if the page has not moved. */
  readonly from: string | null;
  readonly draft: Draft | null;
  /** What the browser did not let the page take along, such as "the plan". */
  readonly leftBehind: readonly string[];
}

/** What survives a navigation to another origin. */
export interface Luggage {
  /** Of the address, without its `#`. Browsers keep it in their history, so the page writes no secret into it. */
  readonly fragment: string;
  /** The value of `window.name`. Some browsers reset it on the way. */
  readonly windowName: string;
}

const parts = { token: 'the API token', plan: 'the plan', files: 'the data files', load: 'the change of the load' };

/** The fragment only lists which parts there are, so that the next page can name them if they do not arrive. */
export function writeHandover(token: string | null, from: string, draft: Draft): Luggage {
  const has: Record<keyof typeof parts, boolean> = {
    token: token !== null,
    plan: draft.planText !== null,
    files: draft.files.length > 0,
    load: draft.amount !== '' || draft.duration !== '',
  };
  const address = new URLSearchParams({ from });
  for (const [part, isThere] of Object.entries(has)) if (isThere) address.append('with', part);
  return {
    fragment: address.toString(),
    windowName: new URLSearchParams({ ...(token !== null && { token }), draft: JSON.stringify(draft) }).toString(),
  };
}

/** Also takes the `#token=` of `tutti run --open`. Anybody can write a link, so what is malformed counts as absent. */
export function readHandover({ fragment, windowName }: Luggage): Handover {
  const address = new URLSearchParams(fragment);
  const from = address.get('from');
  const carried = new URLSearchParams(from === null ? '' : windowName);
  const draft = readDraft(carried.get('draft'));
  const missing = draft === null ? address.getAll('with') : [];
  return {
    token: address.get('token') ?? carried.get('token'),
    from,
    draft,
    leftBehind: Object.entries(parts).flatMap(([part, name]) => (missing.includes(part) ? [name] : [])),
  };
}

/** Returns null for anything but the JSON of a draft. */
export function readDraft(json: string | null): Draft | null {
  try {
    const { form, planText, files, key, amount, duration } = JSON.parse(json ?? '') as Draft;
    const texts: unknown[] = [planText ?? '', key, amount, duration, ...files.flatMap((it) => [it.name, it.base64])];
    const isValid = [null, 'plan', 'load'].includes(form) && texts.every((text) => typeof text === 'string');
    return isValid ? { form, planText: planText ?? null, files, key, amount, duration } : null;
  } catch {
    return null;
  }
}
