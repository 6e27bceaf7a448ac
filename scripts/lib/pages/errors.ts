import { errorReasons } from '../../../node/src/lib/error-reasons.ts';
import { errorCodes } from '../../../node/src/lib/errors.ts';
import { exitCodeMeanings } from '../../../node/src/lib/exit-codes.ts';
import { table } from './table.ts';

/** Returns the page of errors, made from the tables of error codes and exit codes. */
export function errorsPage(): string {
  const codes = (isListed: (error: { readonly retryable: boolean; readonly fatal: boolean }) => boolean): string =>
    table(
      ['code', 'meaning'],
      Object.entries(errorCodes).flatMap(([code, error]) => (isListed(error) ? [[`\`${code}\``, error.meaning]] : [])),
    );
  const reasons = Object.entries(errorReasons).map(([reason, { meaning }]) => `| \`${reason}\` | ${meaning} |`);
  const exits = Object.entries(exitCodeMeanings).map(([code, meaning]) => `| ${code} | ${meaning} |`);
  return `# Errors and exit codes

\`npm run docs\` generates this page.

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

Errors of the consensus also have a \`reason\`, which tells apart what one code covers. It is null for all others. After \`nodeNotFound\` and
\`peerExists\` the same request fails until somebody changes the members, so these errors are never retryable.

| reason | meaning |
|---|---|
${reasons.join('\n')}

## Exit codes of \`tutti\`

The codes match those of k6 where k6 has one for the same outcome. Failed requests are part of the report and do not change the exit code,
unless a threshold of the plan limits them, or nearly all iterations failed (99).
\`run\` and \`submit --wait\` exit with the code for the verdict of the run; \`result\` exits with 0 once it has printed the
report, and so does \`status\`, unless the cluster has no leader (122).

| code | meaning |
|---|---|
${exits.join('\n')}
`;
}
