import { writeFileSync } from 'node:fs';
import type { Sandbox } from './application.ts';

/** Starts the Prometheus at `program` on the port of the sandbox. */
export function servePrometheus(program: string, sandbox: Sandbox, config: string): void {
  writeFileSync(sandbox.path('prometheus.yml'), config);
  sandbox.serve('prometheus', [
    program,
    `--config.file=${sandbox.path('prometheus.yml')}`,
    `--storage.tsdb.path=${sandbox.path('data')}`,
    `--web.listen-address=127.0.0.1:${sandbox.port}`,
  ]);
}
