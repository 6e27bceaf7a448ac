// Loaded into a generator, this gives each of its intervals the measurements of a busy one. The query of this module's
// URL names the file that has them.
import { readFileSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';
import type { FromGenerator } from '../../../node/src/load/generator/messages.ts';

const send = process.send?.bind(process);

if (isMainThread && send !== undefined) {
  const measurements = readFileSync(new URL(import.meta.url).searchParams.get('file')!, 'utf8');
  const busy = (json: string): string =>
    JSON.stringify({ ...(JSON.parse(json) as object), measurements: '?' }).replace('"?"', measurements);
  process.send = (message: FromGenerator): boolean =>
    send(message.kind === 'cut' ? { ...message, json: busy(message.json) } : message);
}
