/**
 * The exit codes of every tutti process. Where k6 has a code for the same outcome, tutti uses its number, so that a
 * pipeline made for k6 understands tutti too. Codes from 119 up are tutti's own.
 */
export const exitCodes = {
  ok: 0,
  unexpected: 1,
  thresholdsFailed: 99,
  invalidInput: 104,
  stopped: 105,
  asleep: 119,
  generatorLimited: 120,
  nodesLost: 121,
  noCluster: 122,
  aborted: 123,
  interrupted: 130,
  /** What a shell reports for a process that SIGABRT ended. */
  restart: 134,
  /** What a shell reports for a process that SIGKILL ended. No tutti process exits with this code itself. */
  killed: 137,
} as const;

export type ExitCode = (typeof exitCodes)[keyof typeof exitCodes];

/** For `--help` and docs/reference/errors.md. */
export const exitCodeMeanings: Readonly<Record<ExitCode, string>> = {
  0: 'the load was sent as planned, or lacks no more than `allowLost` permits, no threshold failed, and no more requests failed than the plan or the default allows',
  1: 'tutti could not do what you asked, or a step failed in the teardown, `tutti try` or `tutti import --replay`; the message says why',
  99: 'a threshold failed, too many requests failed, or a step may have got the wrong page',
  104: 'the plan or a setting is invalid, a port or folder that it names cannot be used, or the run cannot be compared with its baseline; no load was sent',
  105: 'the run was stopped by a user or a signal',
  119: 'a node of a stack shut down because it was idle for `idleMinutes`; its machine powers off',
  120: 'the load was not sent as planned, because the target or the generators could not keep up; the report says which',
  121: 'part of the load or of the measurements is missing, usually because a node was lost',
  122: 'no cluster could be reached, or it had no leader in time',
  123: 'the run was aborted; the report says why',
  130: 'the command was interrupted while it waited for a run on a cluster; the run continues',
  134: 'a node shut down gracefully because SIGABRT or SIGUSR2 told it to restart; its supervisor has to start it again',
  137: 'a node killed itself with SIGKILL because its disk hung (139 if it was the first process of a container); everything it had acknowledged is stored',
};

/** What to do after each exit code, for the same places. */
export const exitCodeAdvice: Readonly<Record<ExitCode, string>> = {
  0: 'If slow responses should fail the run, add a threshold on `responseTime`.',
  1: 'Remove the cause that the message names, and repeat the command.',
  99: 'Read the failed thresholds and the errors in the summary, and fix the server or the limit. A stack also gives 99 to a run that you must accept, and then says so.',
  104: 'Correct what the message names. `tutti validate` checks a plan without sending anything.',
  105: 'Run the test again if you need all of it; the result covers the time until the stop.',
  119: 'You need not do anything, because the next test starts the machine again.',
  120: 'If the server was too slow, lower the load or raise `maxInFlight`. Otherwise add cores or machines.',
  121: 'Run the test again. To accept a small loss, set `config.allowLost`.',
  122: 'Check the addresses in `--node`, and that a majority of the nodes is running.',
  123: 'Remove the cause that the report names, such as a failed setup, and run the test again.',
  130: 'Follow the run with `tutti watch`, or end it with `tutti stop`.',
  134: 'Start the node again, unless its supervisor does.',
  137: 'Check the disk, and start the node again.',
};
