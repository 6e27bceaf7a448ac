// Runs several learners in one process. Each argument holds the variables of one node as JSON.
import { EventEmitter } from 'node:events';
import { syncBuiltinESMExports } from 'node:module';
import threads from 'node:worker_threads';
import { createLog } from '../../../node/src/lib/logger.ts';
import { startNode } from '../../../node/src/server/start.ts';
import { readSettings } from '../../../node/src/settings/read.ts';

/** The thread that checks plans costs more than the rest of a node's start, and no plan is submitted to these nodes. */
class UnusedThread extends EventEmitter {
  readonly unref = (): this => this;
}
Object.assign(threads, { Worker: UnusedThread });
syncBuiltinESMExports();

await Promise.all(
  process.argv.slice(2).map((variables) => {
    const settings = readSettings({ ...process.env, ...(JSON.parse(variables) as Record<string, string>) });
    let fields = (): object => ({});
    const log = createLog({ level: settings.logLevel, format: 'json', fields: () => fields() });
    return startNode(settings, {
      log,
      identify: (given) => void (fields = given),
      onFatal: (err) => {
        log.error({ err }, 'fatal error');
        process.exit(1);
      },
      stopped: new AbortController().signal,
      isRestarting: () => false,
    });
  }),
);
