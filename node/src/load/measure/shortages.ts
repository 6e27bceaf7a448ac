/**
 * What a machine can run out of when it opens connections, with the system's error codes and the remedy. The log lists
 * their counts in this order.
 */
export const shortages = {
  outOfFiles: {
    codes: ['EMFILE'],
    resource: 'open files',
    remedy: 'raise the hard limit of ulimit -n, or raise GENERATORS',
  },
  outOfPorts: {
    codes: ['EADDRNOTAVAIL', 'EADDRINUSE'],
    resource: 'ports',
    remedy: 'add SOURCE_ADDRESSES, or on Linux widen net.ipv4.ip_local_port_range',
  },
  outOfSystemFiles: {
    codes: ['ENFILE'],
    resource: 'system-wide open files',
    remedy: 'raise fs.file-max, or kern.maxfiles on macOS',
  },
  outOfMemory: {
    codes: ['ENOBUFS', 'ENOMEM'],
    resource: 'memory for sockets',
    remedy: 'open fewer connections, or add memory or machines',
  },
};

export type Shortage = keyof typeof shortages;

export const shortageNames = Object.keys(shortages) as readonly Shortage[];

/** In how many intervals a generator had each shortage. Values of 0 are omitted. */
export type ShortageUsage = Readonly<Partial<Record<Shortage, number>>>;

/** Returns the shortage that the code of a failure to connect stands for, or null if this machine is not to blame. */
export const shortageOf = (code: string): Shortage | null =>
  shortageNames.find((name) => shortages[name].codes.includes(code)) ?? null;

/** Says why a request got no connection, and what to do. */
export const shortageReason = (name: Shortage): string =>
  `out of ${shortages[name].resource}; ${shortages[name].remedy}`;
