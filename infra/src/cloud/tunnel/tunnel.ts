import type { MachineLocation } from '../../google/compute.ts';

/** The Cloud Run service that passes requests on to the leader. */
interface RelayLocation {
  readonly project: string;
  readonly region: string;
  readonly service: string;
}

export type ApiLocation = MachineLocation | RelayLocation;

/** An open tunnel to the API of one node. */
export interface Tunnel {
  /** http://127.0.0.1:PORT */
  readonly url: string;
  /** Resolves with the reason when the tunnel closes. */
  readonly ended: Promise<string>;
  close(): Promise<void>;
}

/** Opens tunnels to the APIs of the nodes, which cannot be reached from the internet. */
export interface Tunnels {
  /** Returns why this machine cannot open tunnels, with the remedy, or null if it can. */
  unavailableReason(): Promise<string | null>;
  /** Resolves once the node responds through the tunnel. Port 0 chooses a free port. Rejects with a CloudFailure. */
  open(address: ApiLocation, port: number): Promise<Tunnel>;
}
