/** The tables of the pages about reports, by the names that those pages use. */
export const reportTables: Readonly<Record<string, () => string>> = {};
