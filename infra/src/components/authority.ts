import { ComponentResource, type ComponentResourceOptions, type Output } from '@pulumi/pulumi';
import { PrivateKey } from '@pulumi/tls/privateKey.js';
import { SelfSignedCert } from '@pulumi/tls/selfSignedCert.js';

const yearHours = 365 * 24;
/** Longer than any stack should live, since all nodes would have to switch to a new authority at once. */
const validHours = 10 * yearHours;

/** Keys on this curve are small and fast, and every TLS library supports them. */
export const keyKind = { algorithm: 'ECDSA', ecdsaCurve: 'P256' } as const;

/**
 * The certificate authority of one cluster. A node accepts any peer with a certificate of this authority, under the
 * name in the certificate. The private key is a secret in the state of the stack.
 */
export class Authority extends ComponentResource {
  readonly keyPem: Output<string>;
  readonly certificatePem: Output<string>;

  constructor(name: string, args: { readonly stack: string }, options?: ComponentResourceOptions) {
    super('tutti:infra:Authority', name, {}, options);
    const key = new PrivateKey(name, keyKind, { parent: this });
    const certificate = new SelfSignedCert(
      name,
      {
        privateKeyPem: key.privateKeyPem,
        isCaCertificate: true,
        subject: { commonName: `tutti ${args.stack}` },
        validityPeriodHours: validHours,
        earlyRenewalHours: yearHours,
        allowedUses: ['cert_signing', 'crl_signing', 'digital_signature'],
        setSubjectKeyId: true,
      },
      { parent: this },
    );
    this.keyPem = key.privateKeyPem;
    this.certificatePem = certificate.certPem;
    this.registerOutputs();
  }
}
