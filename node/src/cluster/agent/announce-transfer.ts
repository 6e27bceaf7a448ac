import { keepAlive } from '../../lib/async/idle-timeout.ts';
import { TuttiError } from '../../lib/errors.ts';
import { noticeIntervalMs, transferNoticeMethod } from '../state/transfer-notices.ts';
import type { AgentContext } from './context.ts';

/** Asks the leader to keep waiting for this node during a transfer or another long wait, which needs a timeout of its own. */
export function announceTransfer<Result>(
  { clock, consensus, log }: Pick<AgentContext, 'clock' | 'consensus' | 'log'>,
  transfer: Promise<Result>,
  isAdvancing: () => boolean = () => true,
): Promise<Result> {
  const notify = (): void => {
    const { leaderId } = consensus.status();
    if (leaderId === null || !isAdvancing()) return;
    consensus.request(leaderId, transferNoticeMethod, new Uint8Array(), noticeIntervalMs).catch((thrown: unknown) => {
      log.debug({ leader: leaderId, code: TuttiError.from(thrown).code }, 'the leader did not confirm a notice');
    });
  };
  return keepAlive(clock, noticeIntervalMs, notify, transfer);
}
