import { attributeLastsMs, watchAttribute } from '../../../integrations/google/compute/attribute.ts';
import type { Clock } from '../../../lib/clock.ts';
import { TuttiError } from '../../../lib/errors.ts';
import type { ListedMember, MemberList, MemberListOptions } from './member-list.ts';

/** The attribute of a Compute Engine machine that holds the list. It changes in place when nodes come and go. */
export const listAttribute = 'cluster-nodes';

export interface AttributeListOptions extends MemberListOptions {
  /** host[:port] of the metadata server. */
  readonly host: string;
  /** Returns the members in a fixed order. Throws SETTINGS_INVALID. */
  readonly parse: (text: string) => readonly ListedMember[];
  readonly clock: Clock;
  /** In [0, 1). */
  readonly random: () => number;
}

/**
 * Watches the list in an attribute of this machine. While the attribute is missing or invalid, the last valid list
 * stays in force.
 */
export function watchListAttribute(options: AttributeListOptions): MemberList {
  const { host, parse, clock, random, onChange, onFailure } = options;
  let known: readonly ListedMember[] | null = null;
  let readMs = -Infinity;
  let problem: TuttiError | null = null;
  const failed = (error: TuttiError): void => {
    problem = error;
    onFailure(error);
  };
  const take = (text: string): void => {
    const members = parse(text);
    problem = null;
    readMs = clock.nowMs();
    const isChanged = JSON.stringify(known) !== JSON.stringify(members);
    known = members;
    if (isChanged) onChange();
  };
  const close = watchAttribute({
    host,
    name: listAttribute,
    clock,
    random,
    onValue: (text) => {
      try {
        if (text === null) throw new TuttiError('METADATA_FAILED', `this machine has no attribute ${listAttribute}`);
        take(text);
      } catch (thrown) {
        failed(TuttiError.from(thrown));
      }
    },
    onFailure: failed,
  });
  return {
    members: () => known,
    isFresh: () => clock.nowMs() - readMs < attributeLastsMs,
    problem: () => problem?.message ?? null,
    close,
  };
}
