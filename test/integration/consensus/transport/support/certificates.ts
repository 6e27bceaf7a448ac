import {
  issueCertificate,
  type KeyAndCertificate,
  makeAuthority,
} from '../../../../../node/src/lib/net/certificates.ts';
import type { TlsIdentity } from '../../../../../node/src/consensus/transport/options.ts';

export interface KeyChanges {
  readonly days?: number;
  readonly ca?: string;
  readonly address?: string;
}

/** A new certificate authority, kept only in memory, and the certificates that it signs. */
export class TestAuthority {
  readonly #own: KeyAndCertificate;

  constructor(name = 'test ca') {
    this.#own = makeAuthority(name, 2);
  }

  get pem(): string {
    return this.#own.certificate;
  }

  /** Returns the keys of a node, for 127.0.0.1 and with this authority as the only trusted one, unless changed. */
  keysOf(id: string, { days = 2, ca = this.pem, address = 'IP:127.0.0.1' }: KeyChanges = {}): TlsIdentity {
    const { key, certificate } = issueCertificate(this.#own, [`DNS:${id}`, address], days);
    return { cert: certificate, key, ca };
  }
}

/** Returns a certificate for one subject, signed by a new authority. */
export function makeTlsIdentity(subject = 'IP:127.0.0.1'): TlsIdentity {
  const authority = makeAuthority('test ca', 2);
  const { key, certificate } = issueCertificate(authority, [subject], 2);
  return { cert: certificate, key, ca: authority.certificate };
}
