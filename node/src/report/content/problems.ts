import type { RunReport } from '../../load/results.ts';
import type { List } from '../tables/table.ts';

/** The problems of a run that are not failed requests. */

export const warningList = ({ warnings = [] }: RunReport): List => ({ title: 'Warnings', items: warnings });
