import { exitCodes } from '../../../../node/src/for-infra/helpers.ts';
import { type CloudCommand, requireConfirmation } from '../command.ts';
import { describeChanges } from '../pulumi/events.ts';
import { describeRemains, stackToDelete, isFree, tearDown } from '../teardown.ts';

/** Runs `pulumi destroy`, then checks that nothing is left that costs money. */
export const destroy: CloudCommand = {
  usage: 'destroy',
  description:
    'Delete the stack and check that nothing is left that costs money. Results are kept unless tutti:keepResults is false.',
  options: [['--yes', 'skip the preview and the question']],
  examples: ['tutti cloud destroy', 'tutti cloud destroy --yes --stack dev'],
  async run(context, _args, options) {
    const { engine, own, printer, signal } = context;
    own?.claim();
    const target = await stackToDelete(context);
    if (options.yes !== true) {
      printer.progress(describeChanges(await engine.previewDestroy((line) => printer.progress(line), signal)));
      await requireConfirmation(context, options, `Delete stack ${target.stack} in project ${target.project}?`);
    }
    const remains = await tearDown(context, target);
    printer.result(remains, () => describeRemains(remains, target));
    return isFree(remains) ? exitCodes.ok : exitCodes.unexpected;
  },
};
