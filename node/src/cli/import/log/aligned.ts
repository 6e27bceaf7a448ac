/** Aligns all columns but the last to the right. */
export function aligned(rows: readonly (readonly string[])[]): readonly string[] {
  const widthOf = (column: number): number => Math.max(...rows.map((row) => row[column]!.length));
  return rows.map((row) =>
    row
      .map((cell, at) => (at < row.length - 1 ? cell.padStart(widthOf(at)) : cell))
      .join('  ')
      .trimEnd(),
  );
}
