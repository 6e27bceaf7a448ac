import { failuresOf, replayed } from './play.ts';
import { type Exchange, postJson } from './recording.ts';
import { type Answer, openSite, type Received, type Site } from './site.ts';

export interface Note {
  readonly id: string;
  title: string;
  edits: number;
}

export type Respond = (request: Received) => Answer;
export const json = (value: unknown): Answer => ({ answer: JSON.stringify(value) });

/** Records a visit, whose work stays on the site, and replays it. */
export async function recordAndReplay(
  respond: Respond,
  requests: readonly Exchange[],
): Promise<Awaited<ReturnType<typeof replayed>> & { site: Site; runTwo: () => Promise<string[]> }> {
  const recorded = requests.map((each) => ({ ...respond({ method: 'GET', body: '', headers: {}, ...each }), ...each }));
  const site = await openSite(respond);
  const result = await replayed(recorded, site);
  return {
    ...result,
    site,
    runTwo: async () => (await Promise.all([0, 1].map(() => failuresOf(result.imported, site)))).flat(),
  };
}

/** A site at which `/add` makes a note and answers with `show`, and `/edit` changes the note in the field `which`. */
export function notebook(
  show: (notes: readonly Note[]) => Answer,
  idOf = (count: number) => String(count + 1),
): { notes: Note[]; respond: Respond } {
  const notes: Note[] = [];
  const respond: Respond = ({ url, body }) => {
    const { title, which } = JSON.parse(body) as { title?: string; which?: string };
    if (url === '/add') return (notes.push({ id: idOf(notes.length), title: title!, edits: 0 }), show(notes));
    const note = notes.find(({ id }) => id === which)!;
    return json(Object.assign(note, { title: title ?? note.title, edits: note.edits + 1 }));
  };
  return { notes, respond };
}

export const add = postJson('/add', { title: 'Oil the gate' });
