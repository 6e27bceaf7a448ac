/** Returns what `read` returns, or null if it throws. Use it only where a failure is an answer, such as "not JSON". */
export function orNull<Value>(read: () => Value): Value | null {
  try {
    return read();
  } catch {
    return null;
  }
}
