/**
 * The type of all disks of a node. Without a type, the boot disk would be pd-standard, which C3 machines do not support
 * (cloud.google.com/compute/docs/disks/persistent-disks#machine_series_support).
 */
export const diskType = 'pd-balanced';

/** Machine series that support only Hyperdisk. */
const hyperdiskOnly: ReadonlySet<string> = new Set(['c4', 'c4a', 'c4d', 'h4d', 'n4', 'n4a', 'n4d']);

/** Whether machines of this type support the disks of a node. */
export const supportsNodeDisks = (machineType: string): boolean => !hyperdiskOnly.has(machineType.split('-')[0]!);
