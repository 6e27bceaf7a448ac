import { exitCodes } from '../../../../node/src/lib/exit-codes.ts';
import { type CloudCommand, numberOf, textOf } from '../command.ts';
import { deployedStack, runningNodes } from '../deployed.ts';
import { CloudFailure } from '../../failure.ts';
import { answerTimeoutMs, requestStop } from '../uploads/request-stop.ts';
import { recordLines } from '../../operations/status-log.ts';

/** Stops a run through the config bucket, and prints the leader's answer. */
export const stop: CloudCommand = {
  usage: 'stop',
  description: 'Stop the run in progress or its standby load. The nodes save the result and stay up.',
  options: [
    ['--all', 'also drop a plan that is waiting, which would otherwise start next'],
    ['--run <id>', 'stop only this run'],
    ['--timeout <seconds>', "how long to wait for the leader's answer", String(answerTimeoutMs / 1000)],
  ],
  examples: ['tutti cloud stop', 'tutti cloud stop --all'],
  notes:
    'The request goes through the config bucket, so it needs no tunnel.\n' +
    'The exit code is 0 once the cluster has answered, even if there was nothing to stop.',
  async run(context, _args, options) {
    const timeoutMs = numberOf(options, 'timeout', 1, 86_400) * 1000;
    const [run, all] = [textOf(options, 'run'), options.all === true];
    if (run !== null && all) throw CloudFailure.input('--run stops only one run, so you cannot combine it with --all');
    // An empty id would stop any run.
    if (run !== null && (!/^\S+$/.test(run) || run === 'all'))
      throw CloudFailure.input('--run: expected the id of a run, which tutti cloud status shows');
    const outputs = await deployedStack(context);
    const nodes = await runningNodes(context, outputs);
    const answer = await requestStop(context, outputs, { run, all, timeoutMs, nodes });
    context.printer.result(answer, () => [
      ...answer.answers.flatMap(recordLines),
      ...(answer.run === null ? [] : [`next: tutti cloud result --wait --run ${answer.run}`]),
    ]);
    return exitCodes.ok;
  },
};
