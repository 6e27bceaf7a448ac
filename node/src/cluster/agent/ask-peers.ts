import { TuttiError } from '../../lib/errors.ts';
import { encodeRunQuestion } from '../state/agent-messages.ts';
import { announceTransfer } from './announce-transfer.ts';
import { type AgentContext, connectedNodes } from './context.ts';

const timeoutMs = 2_000;

interface Question<Values> {
  readonly runId: string;
  readonly method: string;
  readonly decode: (body: Uint8Array) => Values;
  /** The node that is most likely to have the values. */
  readonly first: string | null;
}

/** Asks the connected nodes in turn for values that are not in the log. Resolves with null if no node returns them. */
export async function askPeers<Values>(
  context: Pick<AgentContext, 'clock' | 'consensus' | 'log'>,
  { runId, method, decode, first }: Question<Values>,
): Promise<Values | null> {
  const { consensus, log } = context;
  for (const peer of connectedNodes(consensus).sort((a, b) => Number(b === first) - Number(a === first))) {
    try {
      const answer = consensus.request(peer, method, encodeRunQuestion({ runId }), timeoutMs);
      return decode(await announceTransfer(context, answer));
    } catch (thrown) {
      const { code } = TuttiError.from(thrown);
      log.debug({ run: runId, peer, method, code }, 'a node did not return the values of the run');
    }
  }
  return null;
}
