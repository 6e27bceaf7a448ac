// What the command and its pods agree on. Both always run the same release.

export const ports = { raft: 7000, files: 7001, api: 8080 } as const;
export const folders = {
  package: '/etc/tutti/package',
  secret: '/etc/tutti/secret',
  largeFiles: '/tmp/files',
} as const;

/** Holds the `PodSetup` as JSON. */
export const setupVariable = 'TUTTI_POD';

export interface PodSetup {
  /** The DNS names of all pods. */
  readonly hosts: readonly string[];
  /** The regions that the plan names. */
  readonly regions: readonly string[];
  readonly largeFiles: readonly SharedFile[];
}

export interface SharedFile {
  /** Relative to the plan, and never outside its folder. */
  readonly path: string;
  readonly bytes: number;
  readonly sha256: string;
}

/** The files for mutual TLS, in PEM, under the names that node:tls gives them. */
export type ClusterKeys = Readonly<Record<'ca' | 'cert' | 'key', string>>;
