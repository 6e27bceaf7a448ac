/** The state that the page keeps when it moves to another node, and how that state is encoded. */

/** The input that the user has not sent yet. */
export interface Draft {
  /** The form that is open. */
  readonly form: 'plan' | 'load' | null;
  /** Null until the user changes the example. */
  readonly planText: string | null;
  /** With `tutti run --open`, the run whose plan `planText` is, until the user changes the text. */
  readonly copyOf?: string | undefined;
  /** The file that the plan came from, which names a plan without a name. Empty if there is none. */
  readonly fileName: string;
  readonly files: readonly DataFile[];
  /** The Idempotency-Key of the plan, so that the plan starts only once even if the user resends it to another node. */
  readonly key: string;
  /** The fields of the form that changes the load. An empty field changes nothing. */
  readonly amount: string;
  readonly duration: string;
  /** Names the load to change, once the user has chosen among several. */
  readonly scenario?: string;
}

export interface DataFile {
  readonly name: string;
  readonly base64: string;
}

export const emptyDraft: Draft = {
  form: null,
  planText: null,
  fileName: '',
  files: [],
  key: '',
  amount: '',
  duration: '',
};

export interface Handover {
  readonly token: string | null;
  /** The node that stopped responding. Null if the page has not moved. */
  readonly from: string | null;
  readonly draft: Draft | null;
  /** The parts that the browser dropped during the move, such as "the plan". */
  readonly leftBehind: readonly string[];
}

/** The two values that survive a navigation to another origin. */
export interface EncodedHandover {
  /** The URL fragment, without its `#`. Browsers keep it in their history, so the page writes no secret into it. */
  readonly fragment: string;
  /** The value of `window.name`. Some browsers reset it when the origin changes. */
  readonly windowName: string;
}

const parts = { token: 'the API token', plan: 'the plan', files: 'the data files', load: 'the change of the load' };

/** Returns whether a request to this origin is encrypted or stays on this machine. */
const isPrivate = (origin: string): boolean =>
  /^(?:https:|http:\/\/(?:127(?:\.\d+){3}|\[::1\]|localhost)(?::|$))/.test(origin);

/** Returns false if the move would take the token from HTTPS or a tunnel to plain HTTP, which the user has not chosen. */
export const mayCarryToken = (fromOrigin: string, toOrigin: string): boolean =>
  isPrivate(toOrigin) || !isPrivate(fromOrigin);

/** Encodes the state. The fragment only lists its parts, so that the next page can name any that do not arrive. */
export function writeHandover(token: string | null, from: string, draft: Draft): EncodedHandover {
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

/**
 * Decodes the state, and also reads the `#token=` of `tutti run --open`. Anybody can write a link, so malformed parts
 * are ignored.
 */
export function readHandover({ fragment, windowName }: EncodedHandover): Handover {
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

/** Parses a draft. Returns null if the JSON is not a valid draft. */
export function readDraft(json: string | null): Draft | null {
  try {
    const draft = JSON.parse(json ?? '') as Omit<Draft, 'fileName'> & Partial<Draft>;
    const { form, planText, fileName = '', copyOf, files, key, amount, duration, scenario } = draft;
    const optional = { ...(copyOf && { copyOf }), ...(scenario && { scenario }) };
    const texts: unknown[] = [
      planText ?? '',
      fileName,
      key,
      amount,
      duration,
      ...Object.values(optional),
      ...files.flatMap((it) => [it.name, it.base64]),
    ];
    const isValid = [null, 'plan', 'load'].includes(form) && texts.every((text) => typeof text === 'string');
    return isValid ? { form, planText: planText ?? null, fileName, files, key, amount, duration, ...optional } : null;
  } catch {
    return null;
  }
}
