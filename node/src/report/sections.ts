import type { RunReport } from '../load/result/schema/report.ts';
import { lossList, lostRowList, warningList } from './content/problems.ts';
import { queryList } from './content/queries.ts';
import { episodeTable } from './tables/episodes.ts';
import { episodeGaugeTable } from './tables/gauges.ts';
import { assertionTable, classTable } from './tables/requests.ts';
import { responseChangeTable } from './tables/response-changes.ts';
import type { List, Table } from './tables/table.ts';
import { dataTable, sentTable } from './tables/sent.ts';
import { stageTable } from './tables/stages.ts';

/** The text report has two layouts, `summary` and `verbose`. `terminal` and `live` show a run in progress. */
const columns = { html: 0, markdown: 1, summary: 2, verbose: 3, terminal: 4, live: 5 } as const;
type Medium = keyof typeof columns;

/**
 * Where a medium shows a section. A number is its position, the lowest first. A name says that it is part of that other
 * section, 'fixed' that the medium draws it above or below all others, and null that the medium leaves it out.
 */
type Place = number | string | null;

/** Every medium can draw these, and draws nothing for one that is empty. */
export type Content = Table | List;
type Section = readonly [Place, Place, Place, Place, Place, Place, content?: (report: RunReport) => Content];

/**
 * The sections of a run's report. An ordinary section ends with its content, and needs no code in any medium. The
 * others have charts or adapt to their room, so the compiler asks for them in each medium that gives them a position.
 */
// oxfmt-ignore
const sections = {
  //           html       markdown      summary    verbose     terminal   live       content
  verdict:    ['fixed',   'fixed',      'fixed',   'fixed',    200,       10],
  details:    ['verdict', 'verdict',    125,       175,        null,      'verdict'],
  picture:    ['fixed',   null,         null,      null,       null,      15],
  warnings:   [10,        10,           120,       170,        110,       20,        warningList],
  figures:    ['fixed',   20,           'steps',   140,        'fixed',   30],
  thresholds: [20,        30,           140,       180,        'verdict', 35],
  gauges:     [15,        25,           'metrics', 178,        null,      33,        episodeGaugeTable],
  metrics:    [76,        102,          100,       150,        'kinds',   80],
  queries:    [77,        103,          null,      152,        null,      82,        queryList],
  loads:      [78,        104,          70,        20,         10,        'metrics'],
  steps:      [50,        50,           110,       160,        'fixed',   40],
  splits:     [51,        51,           85,        137,        null,      42],
  endings:    [52,        52,           115,       163,        null,      null],
  responses:  [53,        53,           null,      165,        null,      43,        responseChangeTable],
  classes:    [55,        55,           'steps',   'steps',    null,      45,        classTable],
  stages:     [57,        60,           75,        135,        null,      47,        stageTable],
  kinds:      ['steps',   70,           90,        130,        30,        'steps'],
  outcomes:   ['steps',   80,           'steps',   'steps',    null,      'steps'],
  phases:     ['steps',   130,          60,        100,        null,      'steps'],
  statuses:   ['steps',   150,          'errors',  'failures', null,      'steps'],
  failures:   ['steps',   120,          'errors',  110,        40,        'steps'],
  errors:     [60,        90,           130,       120,        50,        50],
  losses:     ['errors',  'errors',     'errors',  'errors',   60,        60,        lossList],
  assertions: [70,        100,          'errors',  'failures', null,      70,        assertionTable],
  sent:       [84,        155,          null,      94,         null,      94,        sentTable],
  data:       [86,        157,          null,      96,         null,      96,        dataTable],
  slowest:    [80,        140,          null,      90,         null,      'steps'],
  charts:     [90,        null,         null,      10,         'fixed',   90],
  episodes:   [95,        165,          null,      75,         null,      92,        episodeTable],
  events:     [100,       170,          50,        80,         70,        'fixed'],
  majority:   ['verdict', 'verdict',    20,        40,         'verdict', 'verdict'],
  regions:    [110,       160,          80,        50,         20,        100],
  distance:   ['regions', 110,          'regions', 'regions',  'regions', 110],
  nodes:      [120,       'accounting', 30,        60,         80,        'fixed'],
  lostRows:   ['nodes',   105,          'nodes',   'nodes',    100,       120,       lostRowList],
  usage:      ['nodes',   'accounting', 40,        70,         90,        130],
  accounting: [130,       180,          10,        30,         null,      null],
  plan:       [140,       null,         null,      null,       null,      null],
} as const satisfies Record<string, Section>;

type Sections = typeof sections;
type Id = keyof Sections;
type IdsWith<Shape> = { [Each in Id]: Sections[Each] extends Shape ? Each : never }[Id];
type PlacedIn<In extends Medium> = IdsWith<Record<(typeof columns)[In], number>>;

/** The sections that a medium draws in its own way. Those that have a content are optional. */
type OwnSections<In extends Medium, Drawn> = Partial<Record<PlacedIn<In>, Drawn>> &
  Record<Exclude<PlacedIn<In>, IdsWith<{ 6: unknown }>>, Drawn>;

/** A run that never started has no measurements, and a page of empty tables would look like a result. */
const withoutMeasurements: readonly Id[] = ['verdict', 'warnings', 'accounting', 'plan'];

/** Returns the sections of a medium in their order. It takes each from `own`, or else lets `draw` draw its content. */
export function arrange<In extends Medium, Drawn>(
  medium: In,
  report: RunReport,
  draw: (content: Content) => Drawn,
  own: NoInfer<OwnSections<In, Drawn>>,
): readonly Drawn[] {
  const ids = report.verdict.kind === 'aborted' ? withoutMeasurements : (Object.keys(sections) as Id[]);
  const placed = ids.flatMap((id) => {
    const section: Section = sections[id];
    const [place, contentOf] = [section[columns[medium]], section[6]];
    if (typeof place !== 'number') return [];
    return [{ place, drawn: id in own ? (own as Record<Id, Drawn>)[id] : draw(contentOf!(report)) }];
  });
  return placed.sort((one, other) => one.place - other.place).map(({ drawn }) => drawn);
}
