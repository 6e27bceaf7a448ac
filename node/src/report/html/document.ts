import { type Markup, markup } from '../../lib/escape/markup.ts';
import { style } from './style.ts';

/** The page needs nothing but itself, so browsers are told to load and run nothing. */
const contentPolicy =
  "default-src 'none'; style-src 'unsafe-inline'; img-src data:; base-uri 'none'; form-action 'none'";

/** Returns a page with its style, without the line of the document type. */
export function documentOf(title: string, body: Markup): string {
  return markup`<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${contentPolicy}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${title} · tutti</title>
<link rel="icon" href="data:,">
<style>${style}</style>
</head>
<body>
${body}
</body>
</html>\n`.source;
}
