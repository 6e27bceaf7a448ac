import { stepsOf } from '../../load/figures/steps.ts';
import type { Features, RunReport } from '../../load/result/schema/report.ts';
import { groupTable } from '../tables/requests.ts';
import type { Table } from '../tables/table.ts';
import { conversations } from './conversation.ts';
import type { Fact, KindReport } from './kind.ts';
import { httpVersions, retries } from './request.ts';
import { stream } from './stream.ts';
import { webSocket } from './websocket.ts';
import { resources } from './resources.ts';

/** Every report shows the kinds in this order. Add new kinds at the end. gRPC steps have no rows of their own. */
export const kinds: readonly KindReport[] = [retries, httpVersions, stream, webSocket, conversations, resources];

/** Returns the kinds for which a step, or the totals of a run, has measurements. */
export const kindsIn = (measured: Features): readonly KindReport[] => kinds.filter(({ field }) => measured[field]);

export const kindFacts = (report: RunReport): readonly Fact[] =>
  kindsIn(report.totals).flatMap(({ fact }) => (fact ? [fact(report)] : []));

/** Returns the main figure of a step that its response time does not show, such as "first event p95 120 ms", or ''. */
export const briefOf = (step: Features): string =>
  kindsIn(step)
    .flatMap(({ brief }) => brief?.(step) ?? [])
    .join(', ');

/** Returns the tables that only some plans have: one for groups, and one for each kind of step. */
export function featureTables(report: RunReport): readonly Table[] {
  const steps = stepsOf(report);
  const tables = [groupTable(report), ...kinds.flatMap(({ table }) => table?.(steps) ?? [])];
  return tables.filter(({ rows }) => rows.length > 0);
}
