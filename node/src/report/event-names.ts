import type { TimelineEvent } from '../load/judgement.ts';

const eventNames = {
  nodeLost: 'Node lost',
  nodeJoined: 'Node joined',
  leaderElected: 'New leader',
  noMajority: 'No majority',
  loadChanged: 'Load changed',
  stopped: 'Stopped',
  stall: 'Stall',
  outage: 'Outage',
} as const satisfies Record<TimelineEvent['kind'], string>;

/** Returns the label of an event in a chart. */
export const eventName = ({ kind, graceful }: TimelineEvent): string => (graceful ? 'Node left' : eventNames[kind]);

/** Returns the CSS class that colours an event. */
export const eventTone = ({ kind, graceful }: TimelineEvent): string =>
  !graceful && ['nodeLost', 'noMajority', 'stall', 'outage'].includes(kind) ? 'bad' : 'muted';
