import { checkOutputFiles, printReport } from '../../../../node/src/cli/output.ts';
import { loadPlan } from '../../../../node/src/cli/plan-file.ts';
import { exitCodes } from '../../../../node/src/lib/exit-codes.ts';
import { exitCodeOf } from '../../../../node/src/load/results/verdict.ts';
import { bucketOf, objectOf } from '../../outputs.ts';
import { describeEgress, egressOf } from '../../plan/egress.ts';
import { type CloudCommand, numberOf, textsOf } from '../command.ts';
import { deployedStack } from '../deployed.ts';
import { awaitResult } from '../results.ts';

/**
 * Time beyond the plan's own duration: for the leader to find the plan, prepare the run, drain requests and upload the
 * result.
 */
const overheadMs = 300_000;

/** Uploads a plan to the object that the leader watches, which starts the next test. */
export const upload: CloudCommand = {
  usage: 'upload <plan>',
  description: 'Check a plan and upload it to the config bucket; the cluster runs it within seconds.',
  options: [
    ['--wait', 'wait for the result and print it'],
    ['--timeout <seconds>', 'with --wait: how long to wait beyond the duration of the plan', String(overheadMs / 1000)],
  ],
  out: { when: 'with --wait: ' },
  examples: ['scripts/cloud upload examples/checkout.yaml --wait'],
  notes:
    'During a run, a plan that differs only in its load changes that run; any other plan starts when the run has ended.',
  async run(context, [file = ''], options) {
    const aroundMs = numberOf(options, 'timeout', 1, 30 * 86_400) * 1000;
    const { plan, text } = await loadPlan(file);
    const out = textsOf(options, 'out');
    await checkOutputFiles(out);
    const outputs = await deployedStack(context);
    const { bucket, object } = objectOf(outputs.plan);
    context.printer.progress(describeEgress(egressOf(plan)));
    const { bytes, generation } = await context.storage.write(bucket, object, text, 'application/yaml');
    const submission = `${outputs.plan}#${generation}`;
    if (options.wait !== true) {
      const next = 'scripts/cloud result --wait';
      context.printer.result({ submission, generation, bytes, next }, () => [
        `uploaded ${submission} (${bytes} bytes)`,
        `next: ${next}`,
      ]);
      return exitCodes.ok;
    }
    context.printer.progress(
      `uploaded ${submission}; waiting for its result (the plan takes ${plan.durationMs / 1000} s)`,
    );
    const timeoutMs = plan.durationMs + aroundMs;
    const { report } = await awaitResult(context, { bucket: bucketOf(outputs.results), submission, timeoutMs });
    await printReport(report, { json: context.printer.json, out, plan: { text } });
    return exitCodeOf(report);
  },
};
