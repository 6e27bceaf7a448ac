import { pollObject } from '../../../integrations/google/storage/poll.ts';
import type { ObjectAddress } from '../../../integrations/google/storage/read-object.ts';
import { systemClock } from '../../../lib/clock.ts';
import { TuttiError } from '../../../lib/errors.ts';
import type { Settings } from '../../../settings/schema.ts';
import { gcsClient } from '../../clients/gcs-access.ts';
import type { Founder } from '../founding.ts';
import { type ListedMember, parseMembers } from './member-list.ts';

/** Polling is frequent, because every node waits for the object, which is written once all machines exist. */
const pollEveryMs = 2_000;
/** Enough for a list of a thousand nodes. */
const maxBytes = 256 * 1024;

/** The founders of the cluster, or null while this node does not know them. */
export interface Founders {
  known(): readonly Founder[] | null;
  close(): void;
}

/**
 * Returns the address of the object that CLUSTER_FOUNDERS names, and loads Google's library. Rejects with
 * SETTINGS_INVALID.
 */
export async function foundersAddress(settings: Settings): Promise<ObjectAddress> {
  const [, bucket, object] = /^gs:\/\/([^/]+)\/(.+)$/.exec(settings.founders ?? '') ?? [];
  if (bucket === undefined || object === undefined)
    throw new TuttiError('SETTINGS_INVALID', 'CLUSTER_FOUNDERS: required');
  return { client: await gcsClient(settings, 'read'), bucket, object, maxBytes };
}

/** Polls the object until it exists and is valid. After that it never changes, so it is not read again. */
export function readFounders(
  address: ObjectAddress,
  { onKnown, onFailure }: { readonly onKnown: () => void; readonly onFailure: (error: TuttiError) => void },
): Founders {
  let known: readonly Founder[] | null = null;
  const close = pollObject({
    address,
    everyMs: pollEveryMs,
    known: null,
    clock: systemClock,
    random: Math.random,
    onFailure,
    onText: ({ text }) => {
      try {
        known = foundersOf(parseMembers(text.trim(), `gs://${address.bucket}/${address.object}`));
      } catch (thrown) {
        return onFailure(TuttiError.from(thrown));
      }
      close();
      onKnown();
    },
  });
  return { known: () => known, close };
}

/** Returns the founders of the cluster, which are the voters in the list. */
export function foundersOf(members: readonly ListedMember[]): readonly Founder[] {
  return members.filter(({ isLearner }) => !isLearner).map(({ id, address }) => ({ id, address }));
}
