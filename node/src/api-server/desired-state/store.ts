import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { writeStateFile, readStateJson } from '../../lib/files/state-file.ts';
import { type DesiredChange, type DesiredState, initialState } from './desired-state.ts';

const storedSchema = z.object({
  numberReplicas: z.int().min(1),
  runningSince: z.string().nullable(),
  /** The last content of API_SERVER_DESIRED_STATE, so that a restart does not undo a later `tutti scale`. */
  fromFile: z
    .object({ numberReplicas: z.int().exactOptional(), runningSince: z.string().nullable().exactOptional() })
    .nullable(),
});
type Stored = Readonly<z.infer<typeof storedSchema>>;

/** Keeps the desired state in a file of its own. The latest change counts, wherever it comes from. */
export class DesiredStateStore {
  readonly #path: string;
  #stored: Stored;
  /** Whether no desired state has been set yet. */
  #isNew: boolean;

  /** Reads the file, if there is one. Throws DATA_DIR_UNUSABLE if it cannot be read or understood. */
  constructor(path: string) {
    this.#path = path;
    const problem = 'does not contain a desired state; restore it, or delete it and run `tutti scale` again';
    const stored = readStateJson(path, storedSchema, problem);
    this.#isNew = stored === null;
    this.#stored = stored ?? { ...initialState, fromFile: null };
  }

  get isNew(): boolean {
    return this.#isNew;
  }

  get current(): DesiredState {
    const { numberReplicas, runningSince } = this.#stored;
    return { numberReplicas, runningSince };
  }

  /** Stores and returns the new state. Throws DATA_DIR_UNUSABLE, and changes nothing, if the write fails. */
  change(change: DesiredChange): DesiredState {
    this.#write({ ...this.#stored, ...change });
    return this.current;
  }

  /** Like `change`, for API_SERVER_DESIRED_STATE. Returns false if that file's content is the same as last time. */
  changeFromFile(change: DesiredChange): boolean {
    if (isDeepStrictEqual(change, this.#stored.fromFile)) return false;
    this.#write({ ...this.#stored, ...change, fromFile: change });
    return true;
  }

  #write(stored: Stored): void {
    writeStateFile(this.#path, `${JSON.stringify(stored, null, 2)}\n`);
    this.#stored = stored;
    this.#isNew = false;
  }
}
