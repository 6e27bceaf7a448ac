// Each generator has its own copy of this list. It begins empty, so no record is ever in two pools.
const free: unknown[] = [];

/** Returns the record that has been free the longest, or null if all are in use. */
export function borrow(): unknown {
  return free.shift() ?? null;
}

export function giveBack({ record }: { record: unknown }): void {
  if (record !== null) free.push(record);
}
