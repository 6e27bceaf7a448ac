/** Replaces the no-break spaces that HTML has between numbers and their units. */
export const plainSpaces = (text: string): string => text.replaceAll('\u00a0', ' ');
