import type { Settings } from '../../../settings/schema.ts';
import type { Patience } from '../decide.ts';

/** A container or a virtual machine that runs one node, and has a disk of its own. */
export interface Machine {
  /** Its name on the platform, and the id of its node. */
  readonly id: string;
  /** Counted from 1 and never used again. */
  readonly number: number;
  /** The host:port of its node's cluster port. */
  readonly name: string;
  /** The address of its node's API. */
  readonly apiUrl: string;
  /** The address of the API on the machine that runs the containers, or null. */
  readonly publishedUrl: string | null;
  /** Whether its node founds the cluster if no other host knows one. */
  readonly isFounder: boolean;
  readonly isRunning: boolean;
  /** When it was last started (ISO 8601). Null if it never was, or if only its disk is left. */
  readonly startedAt: string | null;
  /** Null if it is running, or if it is unknown how it ended. */
  readonly exitCode: number | null;
}

/** Runs the machines of one cluster. Finds them by a label, and never touches other machines. */
export interface Platform {
  /** The largest number of machines. */
  readonly most: number;
  /** How often to ask for the list. */
  readonly pollMs: number;
  /** Resolves with all machines, running or not, sorted by number. */
  list(): Promise<readonly Machine[]>;
  /** Creates a machine with an empty disk, which `start` starts. Resolves with its id. */
  create(number: number, isFounder: boolean): Promise<string>;
  /** Starts a machine with its disk and the current settings. */
  start(id: string): Promise<void>;
  /** Resolves with a message that says why the machine stopped, as far as that is known. */
  whyEnded(id: string): Promise<string>;
  /** Stops a node permanently, and deletes its machine and its disk. Also succeeds if they are already gone. */
  remove(id: string): Promise<void>;
  /** Shuts a node down gracefully and keeps its disk, so that the same cluster can start again. */
  stop(id: string): Promise<void>;
}

export interface PlatformOptions {
  readonly settings: Settings;
  readonly apiScheme: 'http' | 'https';
  /** The settings of the nodes. */
  readonly environment: Readonly<Record<string, string>>;
  /** Throws SETTINGS_INVALID if a node would refuse this environment. */
  readonly check: (environment: Readonly<Record<string, string>>) => void;
}

export interface OpenedPlatform {
  readonly platform: Platform;
  readonly patience: Patience;
  /** The URL at which the nodes reach this api-server. */
  readonly baseUrl: string;
}
