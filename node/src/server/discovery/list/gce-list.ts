import type { ObjectAddress } from '../../../integrations/google/storage/read-object.ts';
import { systemClock } from '../../../lib/clock.ts';
import { TuttiError } from '../../../lib/errors.ts';
import { LastMessage } from '../../../lib/log-throttle.ts';
import { type HostAndPort, isWildcard } from '../../../lib/net/address.ts';
import type { Settings } from '../../../settings/schema.ts';
import type { NodeContext } from '../../node-context.ts';
import { readFounding } from '../founding-file.ts';
import { advertisedAddress } from '../own-address.ts';
import { watchListAttribute } from './attribute-list.ts';
import { foundersAddress, readFounders } from './founders-object.ts';
import type { KnownList } from './list-discovery.ts';
import { parseMembers } from './member-list.ts';

const defaultMetadataHost = '169.254.169.254';
const origin = 'the attribute cluster-nodes';

/** The object that names the founders, and where other machines reach this node's cluster port. */
export interface GceEndpoints {
  readonly address: HostAndPort;
  readonly founders: ObjectAddress;
}

/** Reads the settings that DISCOVERY_MODE=gce needs. Rejects with SETTINGS_INVALID. */
export async function readGceEndpoints(settings: Settings): Promise<GceEndpoints> {
  const founders = await foundersAddress(settings);
  const address = advertisedAddress(settings) ?? settings.bindAddress;
  if (isWildcard(address.host)) {
    const message =
      'CLUSTER_SELF_ADDR: required when DISCOVERY_MODE is gce and CLUSTER_BIND_ADDR is every address of this machine';
    throw new TuttiError('SETTINGS_INVALID', message);
  }
  return { address, founders };
}

/**
 * DISCOVERY_MODE=gce: an attribute of the machine lists the members, and an object in Cloud Storage names the founders.
 * A failure that repeats is logged only once.
 */
export function openGceList(
  { settings, hooks }: Pick<NodeContext, 'settings' | 'hooks'>,
  founders: ObjectAddress,
  onChange: () => void,
): KnownList {
  const { log } = hooks;
  const lastFailure = { list: new LastMessage(), founders: new LastMessage() };
  const failed = (what: keyof typeof lastFailure, { code, message }: TuttiError): void => {
    if (lastFailure[what].changesTo(message)) log.warn({ code }, `${message}; retrying`);
  };
  const list = watchListAttribute({
    host: settings.gceMetadataHost ?? defaultMetadataHost,
    parse: (text) => parseMembers(text, origin),
    clock: systemClock,
    random: Math.random,
    onChange: () => {
      lastFailure.list.clear();
      log.info({ nodes: list.members()?.map(({ id }) => id) }, 'the list of nodes has changed');
      onChange();
    },
    onFailure: (error) => failed('list', error),
  });
  // A node that already knows its founders does not read the object.
  const object =
    readFounding(settings.dataDirectory) === null
      ? readFounders(founders, { onKnown: onChange, onFailure: (error) => failed('founders', error) })
      : { known: () => null, close: () => undefined };
  return {
    origin,
    members: list,
    founders: () => object.known(),
    foundersProblem: () => lastFailure.founders.text,
    close: () => {
      list.close();
      object.close();
    },
  };
}
