import { z } from 'zod';
import type { HostAndPort } from '../../lib/net/address.ts';
import { askConsul, type ConsulAddress, type ConsulClient, parseResponse } from './http.ts';
import type { Blocking } from './watch.ts';

/** The agent answers these requests from memory. */
const agentTimeoutMs = 5_000;

/** The first words of a check's output are enough to explain it. */
const maxOutputChars = 300;

/** A service in the form that the `consul` package expects. */
export interface ServiceRegistration {
  readonly id: string;
  readonly name: string;
  readonly address: string;
  readonly port: number;
  readonly tags: string[];
  readonly meta: Record<string, string>;
  readonly check: Parameters<ConsulClient['agent']['check']['register']>[0];
}

const registered = z.object({
  Service: z.object({ Address: z.string(), Port: z.number(), Tags: z.array(z.string()) }),
  Checks: z.array(z.object({ Status: z.string(), Output: z.string() })),
});

/** What the agent knows about a service. */
export interface RegisteredService {
  readonly address: string;
  readonly port: number;
  readonly tags: readonly string[];
  /** The output of a failing check, or null. */
  readonly failure: string | null;
}
/** The agent responds with these statuses if a check warns or fails; the body is the same. */
const notPassing = [429, 503];

/** An invalid entry gets an empty address, so that it does not fail the whole list. */
const healthEntries = z.array(
  z
    .object({ Node: z.object({ Address: z.string() }), Service: z.object({ Address: z.string(), Port: z.number() }) })
    .catch({ Node: { Address: '' }, Service: { Address: '', Port: 0 } }),
);

/** Registers the service with the agent, or replaces what is registered under its id. Rejects with CONSUL_FAILED. */
export async function registerService(consul: ConsulAddress, service: ServiceRegistration): Promise<void> {
  await askConsul(consul, { timeoutMs: agentTimeoutMs }, (client, options) =>
    client.agent.service.register({ ...service, ...options }),
  );
}

/** Deregisters the service. Also succeeds if the agent does not know it. Rejects with CONSUL_FAILED. */
export async function deregisterService(consul: ConsulAddress, id: string, timeoutMs: number): Promise<void> {
  await askConsul(consul, { timeoutMs }, (client, options) => client.agent.service.deregister({ id, ...options }));
}

/** Returns what the agent has under this id, or null. Rejects with CONSUL_FAILED. */
export async function readService(consul: ConsulAddress, id: string): Promise<RegisteredService | null> {
  const path = '/agent/health/service/id/{id}';
  const limits = { timeoutMs: agentTimeoutMs, alsoAccepts: notPassing };
  const { status, text } = await askConsul(consul, limits, async (client, options) => [
    await client._get({ path, params: { id }, ...options }),
  ]);
  if (status === 404) return null;
  const { Service, Checks } = parseResponse(consul, registered, text);
  const failing = Checks.find(({ Status }) => Status === 'critical');
  return {
    address: Service.Address,
    port: Service.Port,
    tags: Service.Tags,
    failure: failing === undefined ? null : failing.Output.trim().slice(0, maxOutputChars),
  };
}

/**
 * Returns the instances of the service that have this tag and pass their checks. See `watchConsul` for `blocking`.
 * Rejects with CONSUL_FAILED.
 */
export async function healthyInstances(
  consul: ConsulAddress,
  service: { readonly name: string; readonly tag: string },
  asked: { readonly blocking: Blocking; readonly timeoutMs: number; readonly signal: AbortSignal },
): Promise<{ readonly index: number; readonly value: readonly HostAndPort[] }> {
  const { blocking, ...limits } = asked;
  const { index, text } = await askConsul(consul, limits, (client, options) =>
    client.health.service({ service: service.name, tag: service.tag, passing: true, ...blocking, ...options }),
  );
  const value = parseResponse(consul, healthEntries, text).map(({ Node, Service }) => ({
    // An instance without an address of its own uses the address of its agent.
    host: Service.Address === '' ? Node.Address : Service.Address,
    port: Service.Port,
  }));
  return { index, value };
}
