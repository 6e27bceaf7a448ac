import { X509Certificate } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { replaceFile } from '../../../../node/src/lib/files/replace-file.ts';
import { hasExplicitCurve, type KeyAndCertificate, makeAuthority } from '../../../../node/src/lib/net/certificates.ts';
import type { AuthorityStep } from './steps.ts';

const authorityDays = 3650;

/** The authority that signs new certificates, and all authorities that the nodes trust. */
export interface Authorities {
  readonly signing: KeyAndCertificate;
  /** Certificates in PEM, one after the other. */
  readonly trusted: string;
}

/**
 * Opens the authorities of a stack, after one step of a replacement if `step` is given. They are in a folder that only
 * the user can read: the current authority, which signs, and during a replacement also the next or the previous
 * authority, each with its key. The first call creates the first authority. Throws if the step is out of order,
 * or if the nodes would refuse the authority.
 */
export function openAuthorities(folder: string, name: string, step: AuthorityStep | null): Authorities {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const own = join(folder, 'authority.pem');
  const next = join(folder, 'next.pem');
  const previous = join(folder, 'previous.pem');
  // Completes a switch that was interrupted.
  if (!existsSync(own) && existsSync(next)) renameSync(next, own);
  if (!existsSync(own)) {
    if (step !== null)
      throw new Error(
        `${folder} has no authority yet, so there is none to replace; run the command without --authority first`,
      );
    save(own, makeAuthority(name, authorityDays));
  }
  const problem = step === null ? null : problemOf(step, existsSync(next), existsSync(previous));
  if (problem !== null) throw new Error(`--authority ${step!}: ${problem}`);
  if (step === 'add') save(next, makeAuthority(name, authorityDays));
  if (step === 'switch') {
    renameSync(own, previous);
    renameSync(next, own);
  }
  if (step === 'drop') rmSync(previous);
  const all = [own, next, previous].filter((file) => existsSync(file)).map(read);
  if (step === null && hasExplicitCurve(new X509Certificate(all[0]!.certificate)))
    throw new Error(`${own} has explicit curve parameters, which the nodes refuse; delete it to get a new authority`);
  return { signing: all[0]!, trusted: all.map(({ certificate }) => certificate).join('') };
}

function problemOf(step: AuthorityStep, hasNext: boolean, hasPrevious: boolean): string | null {
  switch (step) {
    case 'add':
      if (hasNext)
        return 'a new authority has been added already; once all nodes have loaded their keys: --authority switch';
      return hasPrevious ? 'the nodes still trust the previous authority; first run: --authority drop' : null;
    case 'switch':
      return hasNext ? null : 'there is no new authority to switch to; first run: --authority add';
    case 'drop':
      return hasPrevious
        ? null
        : 'there is no previous authority to drop; first run: --authority add, then --authority switch';
  }
}

/** Writes key and certificate to one file, so that neither can exist without the other. */
function save(file: string, { key, certificate }: KeyAndCertificate): void {
  replaceFile(file, key + certificate, 0o600);
}

function read(file: string): KeyAndCertificate {
  const [key, certificate] =
    readFileSync(file, 'utf8').match(/-----BEGIN [^-]+-----[^-]+-----END [^-]+-----\n?/g) ?? [];
  if (key === undefined || certificate === undefined) throw new Error(`${file} does not hold a key and a certificate`);
  return { key, certificate };
}
