import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { installPackages } from '../test/cloud/rehearsal/install-packages.ts';
import { installedScenarios, rehearseIsolated, scenarios } from '../test/cloud/rehearsal/run-isolated.ts';
import { Unavailable } from '../test/support/unavailable.ts';

/** Runs infra/ with the real Pulumi engine on a simulated Google Cloud. Exits with 1 if a check fails. */
const names = process.argv.slice(2);
const chosen = scenarios.filter((scenario) => names.length === 0 || names.includes(scenario));
if (chosen.length < names.length) {
  console.error(`scripts/rehearse-cloud: unexpected arguments; it takes any of ${scenarios.join(', ')}`);
  process.exit(2);
}
const installed = mkdtempSync(join(tmpdir(), 'tutti-installed-'));
process.once('exit', () => rmSync(installed, { recursive: true, force: true }));
const interrupted = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.once(signal, () => {
    console.error(`${signal}: cleaning up ...`);
    interrupted.abort(new Error('interrupted'));
  });
}
try {
  const startedMs = performance.now();
  let tutti: string | undefined;
  for (const scenario of chosen) {
    console.log(`== ${scenario}`);
    if (installedScenarios.some((one) => one === scenario) && tutti === undefined) {
      tutti = await installPackages(installed);
      console.log('npm: packed and installed tutti and tutti-cloud');
    }
    const say = (line: string): void => console.log(line);
    await rehearseIsolated({ scenario, ...(tutti !== undefined && { tutti }), say, signal: interrupted.signal });
  }
  console.log(`all checks passed in ${Math.round((performance.now() - startedMs) / 1000)} s`);
} catch (error) {
  if (interrupted.signal.aborted) process.exit(130);
  const isUnavailable = error instanceof Unavailable;
  console.error(isUnavailable ? `NOT CHECKED: ${error.message}` : error);
  process.exitCode = isUnavailable && !process.env.CI ? 0 : 1;
}
