import { phaseMetrics } from '../plan/thresholds.ts';

/**
 * What a request spends its time on, in order: waiting for a connection, looking up the name, connecting, the TLS
 * handshake, sending, waiting for the first byte of the response, and reading the rest.
 */
export const phases = phaseMetrics;
export type Phase = (typeof phases)[number];
