import { jsonSchema } from '../../../node/src/load/plan/schema/json-schema.ts';
import { formatted } from '../formatted.ts';
import { commandsPage } from './commands.ts';
import { errorsPage } from './errors.ts';
import { findingsPage } from './findings.ts';
import { metricsPage } from './metrics.ts';
import { planKeysPage } from './plan.ts';
import { settingsPage } from './settings.ts';
import { pagesWithTables } from './tables.ts';

/** Returns the path and the formatted text of each file in docs that is generated from the code, wholly or in part. */
export function generatedPages(): Promise<readonly (readonly [file: string, text: string])[]> {
  const pages = {
    'docs/plan.schema.json': `${JSON.stringify(jsonSchema())}\n`,
    'docs/reference/plan-keys.md': planKeysPage(),
    'docs/reference/commands.md': commandsPage(),
    'docs/reference/settings.md': settingsPage(),
    'docs/reference/metrics.md': metricsPage(),
    'docs/reference/errors.md': errorsPage(),
    'docs/reference/findings.md': findingsPage(),
    ...pagesWithTables(),
  };
  return Promise.all(Object.entries(pages).map(async ([file, text]) => [file, await formatted(file, text)] as const));
}
