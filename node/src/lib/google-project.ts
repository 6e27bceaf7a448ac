/** Returns whether a text has the form of the id of a Google Cloud project. An older one has its domain before a colon. */
export const isProjectId = (text: string): boolean =>
  /^(?:[a-z][a-z\d.-]{0,62}:)?[a-z][a-z\d-]{0,28}[a-z\d]$/.test(text);
