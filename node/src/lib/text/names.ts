/** The form of a node id, which must fit into comma-separated lists, certificates and metric labels. */
export const nodeIdPattern = /^[A-Za-z0-9][A-Za-z0-9._-]{0,254}$/;

/** Returns why the text cannot be a node id, or null if it can. */
export function nodeIdProblem(id: string): string | null {
  return nodeIdPattern.test(id) ? null : `${JSON.stringify(id)} is not a node id (letters, digits, ".", "_", "-")`;
}

/** The longest name in a cluster. The limit keeps an unknown peer from flooding logs and memory. */
const maxNameLength = 255;
// Letters with their marks, digits, punctuation and symbols only, because texts from peers end up in logs and on
// terminals.
const plainText = /^[\p{L}\p{M}\p{N}\p{P}\p{S} ]*$/u;

/** Returns whether nodes accept the text from each other: a single line without control characters. */
export function isPlainText(text: string, maxLength = maxNameLength): boolean {
  return text.length <= maxLength && plainText.test(text);
}
