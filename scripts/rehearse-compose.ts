import { type RehearsalName, rehearsalNames as known, rehearse } from '../test/support/docker/rehearsal.ts';
import { Unavailable } from '../test/support/unavailable.ts';

/** Rehearses docker-compose.yml, one profile or page after the other. Ends with 1 if anything is wrong. */
const wanted = process.argv.slice(2);
const unknown = wanted.filter((name) => !known.includes(name as RehearsalName));
if (unknown.length > 0) {
  console.error(
    `scripts/rehearse-compose: unknown profile or page ${unknown.join(' ')} (there are ${known.join(', ')})`,
  );
  process.exit(2);
}

const interrupted = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.once(signal, () => {
    console.error(`${signal}: removing everything ...`);
    interrupted.abort(new Error('interrupted'));
  });
}
try {
  for (const name of wanted.length === 0 ? known : (wanted as RehearsalName[])) {
    const startedMs = performance.now();
    console.log(`== ${name}`);
    await rehearse(name, (line) => console.log(line), interrupted.signal);
    console.log(`== ${name}: passed in ${Math.round((performance.now() - startedMs) / 1000)} s`);
  }
} catch (error) {
  if (interrupted.signal.aborted) process.exit(130);
  const isUnavailable = error instanceof Unavailable;
  console.error(isUnavailable ? `NOT CHECKED: ${error.message}` : error);
  process.exitCode = isUnavailable && !process.env.CI ? 0 : 1;
}
