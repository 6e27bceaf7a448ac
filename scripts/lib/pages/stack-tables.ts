/** The tables of the pages about stacks, by the names that those pages use. */
export const stackTables: Readonly<Record<string, () => string>> = {};
