import type { NamedFile } from './named-file.ts';
import { withoutFirstField } from './status-check.ts';

export const otherLogRemedy =
  'the import reads the common and combined formats of nginx and Apache, and JSON from Cloud Logging; for any other access log, make a CSV file of its times and paths, as docs/guides/real-traffic.md shows';

const exportCommand = (format: string): string => `gcloud logging read FILTER --freshness=1d --format=${format}`;

/** Says how to get at the lines that a server has written into Cloud Logging. */
export const wrappedRemedy = `export only the text: ${exportCommand("'value(resource.labels.container_name,textPayload)'")} > access.log`;

export const gcloudYaml = /^(?:httpRequest|insertId|textPayload):(?: |\r?$)/m;

export const errorLog = /^\d{4}\/\d\d\/\d\d [\d:]+ \[\w+\] |^\[\w{3} \w{3} [\d :.]+\] \[/;

/** Logs that people are likely to try, by the start of the file. Some have a remedy of their own. */
const otherLogs = (file: NamedFile): readonly (readonly [form: RegExp, what: string, remedy?: string])[] => [
  [
    gcloudYaml,
    'YAML from gcloud, which writes JSON if you add --format=json',
    `export it again: ${exportCommand('json')} > log.json`,
  ],
  [/^\{"log":".*"stream":"std/, "a file of Docker's own", 'export its lines: docker logs CONTAINER > access.log'],
  [
    /\d{4}\] "[A-Z]+ \S+ HTTP\/[\d.]+" \S+ [1-5]\d\d\s/,
    'an access log with another field between the request and the status',
    `remove that field: ${withoutFirstField(1, [file])}`,
  ],
  [/^(?:(?:https?|h2|grpcs|wss?) )?\d{4}-\S+Z \S+ \S+:\d+ /, 'a log of an AWS load balancer'],
  [/^\{.*"logger": ?"http\.log\.access/, 'a log of Caddy'],
  [/^\{.*"RequestPath":.*"StartUTC":/, 'a JSON log of Traefik'],
  [/^\[\d{4}-\S+\] "[A-Z]+ /, 'a log of Envoy'],
  [/^(?:#.*\r?\n)*#Fields: /, 'a log in the W3C format of IIS and CloudFront'],
  [errorLog, 'an error log, which lacks most requests'],
  [/^.*(?:httpRequest\.requestUrl|\btextPayload),/, 'CSV from the Logs Explorer, which can also download JSON'],
  [/^\[\s*\]\s*$/, 'an empty list, which means that the filter and --freshness of the export matched nothing'],
  [/^\{.*\}\r?\n\{.*\}\r?(?:\n|$)/, 'a log in JSON lines, but not of Cloud Logging'],
  [
    /\[\d\d\/\w{3}\/\d{4}:.{0,500}"[A-Z]+ \S+ HTTP\/[\d.]+"/,
    'an access log, but its lines do not have [time with zone] "request" status in a row',
  ],
];

/** Says what a text is and what to do, if it is a log that the import cannot read. */
export function describeOtherLog(head: string, file: NamedFile): string | undefined {
  const [, what, remedy = otherLogRemedy] = otherLogs(file).find(([form]) => form.test(head.trimStart())) ?? [];
  return what && `${what}; ${remedy}`;
}
