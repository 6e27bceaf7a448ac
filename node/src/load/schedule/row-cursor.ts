import { nextWithin, type Residues } from './stripes.ts';

/** A generator's part of the users of a load. It has at least one of them. */
export interface UserShare {
  readonly own: Residues;
  readonly users: number;
}

/**
 * A generator's place in a list of rows that all generators go through without communicating. Each lap through the list
 * is divided among them like the users. The division moves by one row with each lap, so that a fast generator goes on
 * to the rows of a slow one before it repeats its own: the first of two takes 0, 2, 4 of six rows, and then 1, 3, 5.
 */
export class RowCursor {
  readonly #length: number;
  #lap = 0;
  #row: number;

  constructor(length: number, firstRow: number) {
    this.#length = length;
    this.#row = firstRow;
  }

  /** Returns the generator's next position, which goes on counting after the end of the list. */
  next({ own, users }: UserShare): number {
    for (; ; this.#lap++, this.#row = 0) {
      const user = (this.#row + this.#lap) % users;
      const nextOwn = nextWithin(own, user);
      this.#row += (nextOwn < users ? nextOwn : users + nextWithin(own, 0)) - user;
      if (this.#row < this.#length) return this.#lap * this.#length + this.#row++;
    }
  }
}
