import { expect, it } from 'vitest';
import type { EventFilter, ObservedEvent } from '../../../../node/src/consensus/member/observation/observers.ts';
import { silentLog } from '../../../../node/src/lib/log.ts';
import { snapshotOnNewFormat } from '../../../../node/src/server/member/member-formats.ts';
import { observed } from '../../../support/observed.ts';

it('takes one snapshot after the format has changed, and none before', () => {
  const state = { format: 6 };
  const listeners: ((event: ObservedEvent) => void)[] = [];
  let snapshots = 0;
  const consensus = {
    subscribe: (listener: (event: ObservedEvent) => void, filter?: EventFilter) => {
      listeners.push((event) => filter?.(event) !== false && listener(event));
      return () => undefined;
    },
    snapshot: () => {
      snapshots += 1;
      return Promise.reject(new Error('the disk is full'));
    },
  };
  snapshotOnNewFormat(consensus, () => state.format, silentLog);
  const apply = (index: number): void => listeners.forEach((tell) => tell(observed({ kind: 'applied', index })));
  apply(1);
  expect(snapshots).toBe(0);
  state.format = 7;
  apply(2);
  apply(3);
  expect(snapshots).toBe(1);
});
