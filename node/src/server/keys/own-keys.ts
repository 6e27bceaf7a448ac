import type { TlsSource } from '../../consensus/index.ts';
import { type NodeKeys, parseKeys } from '../../consensus/network.ts';
import type { Close } from '../close-all.ts';
import { KeyFiles, type WatchOptions } from './key-files.ts';
import { TuttiError } from '../../lib/errors.ts';

/** The paths of the three PEM files for mutual TLS. */
export interface TlsFiles {
  readonly cert: string;
  readonly key: string;
  readonly ca: string;
}

/** This node's keys for mutual TLS. When the files change, only new connections use the new keys. */
export class OwnKeys {
  readonly #files: KeyFiles<NodeKeys>;

  /**
   * Reads the files. Throws SETTINGS_INVALID if that fails or the keys do not match. For `anyAddress`, see TlsIdentity.
   */
  constructor(files: TlsFiles, anyAddress = false) {
    const sources = {
      cert: { setting: 'CLUSTER_TLS_CERT_FILE', holder: files.cert },
      key: { setting: 'CLUSTER_TLS_KEY_FILE', holder: files.key },
      ca: { setting: 'CLUSTER_TLS_CA_FILE', holder: files.ca },
    };
    this.#files = new KeyFiles([sources.cert, sources.key, sources.ca], ([cert, key, ca]) =>
      parseKeys({ cert: cert!, key: key!, ca: ca!, ...(anyAddress && { anyAddress }) }, sources),
    );
  }

  readonly source: TlsSource = () => this.#files.current.identity;

  /** Throws SETTINGS_INVALID if the certificate belongs to another node. */
  checkName(nodeId: string): void {
    checkName(this.#files.current, nodeId);
  }

  /** Calls the function after each change of the keys. Returns the function that stops this. */
  onRenewed(callback: () => void): () => void {
    return this.#files.onRenewed(callback);
  }

  /** Watches the files, and logs whether new keys are used or rejected. Returns the function that stops this. */
  watch({ nodeId, ...watch }: WatchOptions & { readonly nodeId: string }): Close {
    return this.#files.watch({
      ...watch,
      check: (keys) => checkName(keys, nodeId),
      purpose: 'new connections to other nodes',
      describe: ({ authorities }) => ({ authorities }),
    });
  }
}

/** Throws SETTINGS_INVALID if the certificate belongs to another node, because every peer would refuse it. */
function checkName(keys: NodeKeys, nodeId: string): void {
  if (keys.names.include(nodeId)) return;
  throw new TuttiError(
    'SETTINGS_INVALID',
    `CLUSTER_TLS_CERT_FILE: the certificate is not for node "${nodeId}", but for: ${keys.names.text}. Give this node a certificate with its id ` +
      `as a DNS name in subjectAltName (DNS:${nodeId}), or set CLUSTER_NODE_ID to the id in the certificate`,
  );
}
