/** The formats of a report, by the extension of their files. */
export const contentTypes = {
  json: 'application/json',
  html: 'text/html; charset=utf-8',
  csv: 'text/csv; charset=utf-8',
  xml: 'application/xml; charset=utf-8',
  md: 'text/markdown; charset=utf-8',
} as const;

export type ReportFormat = keyof typeof contentTypes;

/** The formats that are made from the JSON result. */
export const derivedFormats = ['html', 'csv', 'xml', 'md'] as const satisfies readonly ReportFormat[];

export type DerivedFormat = (typeof derivedFormats)[number];

/** The plan for an HTML report: its text without secrets, or why there is none, as a sentence without a full stop. */
export type ShownPlan = { readonly masked: string } | { readonly missing: string };

/** Returns the format that the extension of a name asks for. Any other name means JSON. */
export function formatOfName(name: string): ReportFormat {
  if (name.toLowerCase().endsWith('.htm')) return 'html';
  return derivedFormats.find((format) => name.toLowerCase().endsWith(`.${format}`)) ?? 'json';
}
