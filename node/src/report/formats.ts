/** The formats of a report, by the extension of their files. */
export const contentTypes = {
  json: 'application/json',
  html: 'text/html; charset=utf-8',
  csv: 'text/csv; charset=utf-8',
  xml: 'application/xml; charset=utf-8',
  md: 'text/markdown; charset=utf-8',
} as const;

export type ReportFormat = keyof typeof contentTypes;

/** The report formats that are rendered from the JSON result. */
export const derivedFormats = ['html', 'csv', 'xml', 'md'] as const satisfies readonly ReportFormat[];

export type DerivedFormat = (typeof derivedFormats)[number];

/** The plan in an HTML report: either its masked text, or the reason why it is missing, without a full stop. */
export type ShownPlan = { readonly masked: string } | { readonly missing: string };

/** Returns the report format for a file name, by its extension. An unknown extension means JSON. */
export function formatOfName(name: string): ReportFormat {
  if (name.toLowerCase().endsWith('.htm')) return 'html';
  return derivedFormats.find((format) => name.toLowerCase().endsWith(`.${format}`)) ?? 'json';
}
