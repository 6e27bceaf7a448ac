export const otherLogRemedy =
  'the import reads the common and combined formats of nginx and Apache, and JSON from Cloud Logging; for any other access log, make a CSV file of its times and paths, as docs/guides/real-traffic.md shows';

/** Logs that people are likely to try, by the start of the file. */
const otherLogs: readonly (readonly [RegExp, string])[] = [
  [/^(?:(?:https?|h2|grpcs|wss?) )?\d{4}-\S+Z \S+ \S+:\d+ /, 'a log of an AWS load balancer'],
  [/^\{.*"logger": ?"http\.log\.access/, 'a log of Caddy'],
  [/^\{.*"RequestPath":.*"StartUTC":/, 'a JSON log of Traefik'],
  [/^\[\d{4}-\S+\] "[A-Z]+ /, 'a log of Envoy'],
  [/^(?:#.*\r?\n)*#Fields: /, 'a log in the W3C format of IIS and CloudFront'],
  [/^\d{4}\/\d\d\/\d\d [\d:]+ \[\w+\] |^\[\w{3} \w{3} [\d :.]+\] \[/, 'an error log, which lacks most requests'],
  [/^---\r?\n(?:httpRequest|insertId):/, 'YAML from gcloud, which writes JSON if you add --format=json'],
  [/^.*httpRequest\.requestUrl,/, 'CSV from the Logs Explorer, which can also download JSON'],
  [/^\[\s*\]\s*$/, 'an empty list, which means that the filter and --freshness of the export matched nothing'],
  [/^\{.*\}\r?\n\{.*\}\r?(?:\n|$)/, 'a log in JSON lines, but not of Cloud Logging'],
];

/** Says what a text is, if it is a log that the import cannot read. */
export const describeOtherLog = (head: string): string | undefined =>
  otherLogs.find(([form]) => form.test(head.trimStart()))?.[1];
