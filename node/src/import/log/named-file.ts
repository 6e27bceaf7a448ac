/** A file of a log, as messages name it. */
export interface NamedFile {
  readonly name: string;
  /** Its name in a command. */
  readonly argument: string;
  readonly isGzip: boolean;
}

/** Returns a command that passes files through a filter, and writes a new file. */
export function filterCommand(filter: string, files: readonly NamedFile[]): string {
  const names = files.map(({ argument }) => argument).join(' ');
  // The shell would empty an input before the filter reads it.
  let out = 'mended.log';
  for (let number = 2; names.includes(out); number++) out = `mended-${number}.log`;
  return `${files.some(({ isGzip }) => isGzip) ? `gzip -dcf ${names} | ${filter}` : `${filter} ${names}`} > ${out}`;
}
