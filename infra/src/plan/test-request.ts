import { createHash } from 'node:crypto';

/** The name of the plan in the config bucket. */
export const planObject = 'plan.yaml';

/**
 * The object with which a stack asks for a test. Nobody else writes it, so a refresh never finds it changed, and each of
 * its generations is one request (ADR 151).
 */
export const requestObject = `${planObject}.test/`;

/** An update with new triggers writes this object before any change, because it may never get as far as its request. */
export const revisionObject = `${planObject}.revision/`;

/** Up to 0.9.0, the update that made a stack's baseline strict wrote this object, because it started no test. */
export const strictObject = `${planObject}.strict/`;

/** The update that upgrades a stack of a release before 0.10.0 writes this object before any change. */
export const upgradeObject = `${planObject}.upgrade/`;

/** Holds the object by which an update finds out that it may start machines for an earlier update's test (ADR 158). */
export const wakeFolder = `${planObject}.wake/`;

/** Holds the baselines of uploaded plans, each under the digest of its content. */
export const baselineFolder = `${planObject}.baseline/`;

/** A user accepts a run by writing an object with its id here (ADR 161). */
export const acceptedFolder = `${planObject}.accepted/`;

/** Has a note for each version of the plan whose result an update has seen, because the results may be cleaned up. */
export const endedFolder = `${planObject}.ended/`;

/** What identifies a stack's test. A change of any part asks for a new run. */
export interface TestIdentity {
  /** With the variables written into it. */
  readonly text: string;
  /** `location` is the path on this machine. */
  readonly files: readonly { readonly object: string; readonly location: string; readonly sha256: string }[];
  readonly triggers: readonly string[];
}

/** Returns the metadata of a request, whose content is the text. Stacks of all releases have the same. */
export const identityMetadata = ({
  files,
  triggers,
}: TestIdentity): { readonly files?: string; readonly triggers?: string } => ({
  ...(files.length > 0 && { files: digestOf(files.map(({ sha256 }) => sha256).join()) }),
  ...(triggers.length > 0 && { triggers: digestOf(JSON.stringify(triggers)) }),
});

export const digestOf = (text: string): string => createHash('sha256').update(text).digest('hex');

/** The object that Pulumi manages for a test, and the changes of it that ask for no run. */
export interface RequestPlace {
  readonly object: string;
  readonly ignoreChanges: readonly string[];
  /** `no-store` by default. The other value changes nothing for readers, but makes Pulumi write the object again. */
  readonly cacheControl?: 'no-cache';
}

export const requestPlaces = {
  usual: { object: requestObject, ignoreChanges: [] },
  /** Up to 0.6.0, Pulumi managed the plan itself. Until the test changes, it must overlook what uploads have done to it. */
  inherited: {
    object: planObject,
    ignoreChanges: [
      'detectMd5hash',
      'metadata',
      'cacheControl',
      'contentDisposition',
      'contentEncoding',
      'contentLanguage',
      'contentType',
    ],
  },
  /** If the program cannot reach the bucket, the provider uploads a changed test, and leaves an unchanged one where it is. */
  unreachable: { object: planObject, ignoreChanges: ['name', 'cacheControl'] },
} as const satisfies Record<string, RequestPlace>;
