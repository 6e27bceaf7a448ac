import { errorReasons } from '../../../node/src/lib/error-reasons.ts';
import { errorCodes } from '../../../node/src/lib/errors.ts';
import { exitCodeAdvice, exitCodeMeanings, exitCodes } from '../../../node/src/lib/exit-codes.ts';
import { table } from './table.ts';

/** Returns the page of errors, made from the tables of error codes and exit codes. */
export function errorsPage(): string {
  const codes = (isListed: (error: { readonly retryable: boolean; readonly fatal: boolean }) => boolean): string =>
    table(
      ['code', 'meaning'],
      Object.entries(errorCodes).flatMap(([code, error]) => (isListed(error) ? [[`\`${code}\``, error.meaning]] : [])),
    );
  const reasons = Object.entries(errorReasons).map(([reason, { meaning }]) => `| \`${reason}\` | ${meaning} |`);
  const exits = Object.values(exitCodes).map(
    (code) => `| ${code} | ${exitCodeMeanings[code]} | ${exitCodeAdvice[code]} |`,
  );
  return `# Errors and exit codes

This page lists the error codes in tutti's messages and API responses, and the [exit codes](#exit-codes-of-tutti) of the command.
\`npm run docs\` generates it from the source.

## Error codes

### Retryable errors

The same request may succeed later or on another node. A write that was forwarded to another node and ended with \`TIMEOUT\`,
\`PEER_LOST\`, \`PEER_FAILED\` or \`SHUTTING_DOWN\` may have taken effect.

${codes(({ retryable }) => retryable)}

### Errors that stop the node

${codes(({ fatal }) => fatal)}

### Other errors

${codes(({ retryable, fatal }) => !retryable && !fatal)}

## Reasons

Errors from the consensus layer also have a \`reason\`, which distinguishes the causes that share one code. For all other errors,
\`reason\` is null. An error with the reason \`nodeNotFound\` or \`peerExists\` is never retryable, because the request keeps failing
until the cluster's membership changes.

| reason | meaning |
|---|---|
${reasons.join('\n')}

## Exit codes of \`tutti\`

Where k6 has an exit code for the same outcome, tutti uses the same code.

\`tutti run\` and \`tutti submit --wait\` exit with a code that says whether the thresholds passed, and whether the load was sent as planned.
[Failed requests](thresholds.md#failures) and [wrong pages](responses.md) give 99 even without a threshold.

\`tutti result\` and \`tutti status\` exit with 0 once they have printed their output, even if the run failed. They exit with 122 if the
cluster has no leader.

| code | meaning | what to do |
|---|---|---|
${exits.join('\n')}
`;
}
