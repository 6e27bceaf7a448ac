import { phaseMetrics } from '../plan/thresholds.ts';

/**
 * The phases of a request, in order: waiting for a connection, looking up the name, connecting, the TLS
 * handshake, sending, waiting for the first byte of the response, and reading the rest.
 */
export const phases = phaseMetrics;
export type Phase = (typeof phases)[number];
