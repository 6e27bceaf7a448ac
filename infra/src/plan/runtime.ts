import type { StackConfig } from '../config/schema.ts';

/** `tutti:runtime`. */
export type Runtime = StackConfig['runtime'];
export type GceRuntime = Extract<Runtime, { kind: 'gce' }>;
export type CloudRunRuntime = Extract<Runtime, { kind: 'cloudrun' }>;

/** Returns the time after which the nodes stop by themselves. */
export const maxRunSecs = ({ maxRunHours, maxRunMinutes }: Pick<Runtime, 'maxRunHours' | 'maxRunMinutes'>): number =>
  (maxRunMinutes ?? maxRunHours * 60) * 60;
