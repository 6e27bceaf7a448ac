import type { ErrorCategory } from '../load/measure/measurements.ts';
import type { Phase } from '../load/measure/phases.ts';

/** Each colour of the charts has a value for the light theme and one for the dark theme. web/page.css repeats them. */
export const colors = {
  blue: ['#3b5bdb', '#7392ff'],
  teal: ['#0c9488', '#35c9b8'],
  violet: ['#a550d8', '#c98cf2'],
  orange: ['#dd7a10', '#f5a742'],
  red: ['#d9363e', '#ff6b70'],
  pink: ['#e060a8', '#f79ad0'],
  brown: ['#8c5a2b', '#b98a5e'],
  yellow: ['#b59a00', '#e6d34a'],
  lime: ['#5c9e1a', '#9bd45a'],
  olive: ['#6b7a3a', '#aebd7c'],
  sky: ['#2aa3dd', '#7fd0f7'],
  grey: ['#8b93a1', '#7d8696'],
  ink: ['#1a1f29', '#e7eaf0'],
} as const;

export type Color = keyof typeof colors;

/** Colours that several kinds of chart share, so that p95, for example, looks the same everywhere. */
export const seriesColors = {
  load: 'ink',
  failed: 'red',
  p50: 'blue',
  p95: 'violet',
  p99: 'orange',
  max: 'grey',
  stall: 'red',
  before: 'grey',
  after: 'blue',
} as const satisfies Record<string, Color>;

export const phaseColors = {
  blocked: 'orange',
  lookup: 'sky',
  connect: 'brown',
  tls: 'teal',
  send: 'lime',
  firstByte: 'blue',
  download: 'violet',
} as const satisfies Record<Phase, Color>;

const causeColors: Readonly<Partial<Record<string, Color>>> = {
  server_error: 'red',
  timeout_error: 'orange',
  client_error: 'violet',
  assertion_failed: 'pink',
  connect_error: 'brown',
  reset_error: 'yellow',
  tls_error: 'teal',
  dns_error: 'sky',
  protocol_error: 'blue',
  local_error: 'lime',
  template_error: 'grey',
  auth_error: 'olive',
  code_error: 'grey',
} satisfies Record<ErrorCategory, Color>;

/** A newer node may report a cause that this version does not know. */
export const colorOfCause = (cause: string): Color => causeColors[cause] ?? 'grey';
