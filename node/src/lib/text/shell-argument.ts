/** Quotes a path, if it needs that, for a command that the user pastes into the shell of this machine. */
export function asArgument(path: string): string {
  if (process.platform === 'win32') return /^[\p{L}\d_./:\\-]+$/u.test(path) ? path : `"${path}"`;
  return /^[\p{L}\d_./:-]+$/u.test(path) ? path : `'${path.replaceAll("'", String.raw`'\''`)}'`;
}
