/** What the page takes along when it moves to another node, and how that is written into the fragment of a URL. */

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
  /** What was too large to take along: the names of files, or "the plan". */
  readonly leftBehind: readonly string[];
}

/** Firefox refuses URLs of more than 1 MiB. */
const maxFragmentLength = 1_000_000;

/** Returns the fragment without its `#`. If the draft is too large, leaves its files behind, and then its plan. */
export function writeHandover(token: string | null, from: string, draft: Draft): string {
  const write = (kept: Draft, leftBehind: readonly string[]): string => {
    const fields = new URLSearchParams({ ...(token !== null && { token }), from, draft: JSON.stringify(kept) });
    for (const name of leftBehind) fields.append('left', name);
    return fields.toString();
  };
  const names = draft.files.map(({ name }) => name);
  const fitting = [write(draft, []), write({ ...draft, files: [] }, names)].find(
    ({ length }) => length <= maxFragmentLength,
  );
  return fitting ?? write({ ...draft, files: [], planText: null }, ['the plan', ...names]);
}

/** Reads a fragment without its `#`. Anybody can write a link, so what is malformed counts as absent. */
export function readHandover(fragment: string): Handover {
  const fields = new URLSearchParams(fragment);
  return {
    token: fields.get('token'),
    from: fields.get('from'),
    draft: readDraft(fields.get('draft')),
    leftBehind: fields.getAll('left'),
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
