import { z } from 'zod';
import { oneOf, serviceAddress, setting, type Setting, text, wholeNumber, optional } from './fields.ts';

const forDocker = 'For API_SERVER_PROVIDER=docker.';
const forGce = 'For API_SERVER_PROVIDER=gce.';

const names = text.transform((value) => value.split(',').map((name) => name.trim()));

const httpUrl = text
  .refine((value) => /^https?:\/\//.test(value) && URL.canParse(value), 'must be an http:// or https:// address')
  .transform((value) => (value.endsWith('/') ? value : `${value}/`));

const labels = text.transform((value, context) => {
  const pairs = value.split(',').map((pair) => /^\s*([^=\s]+)=(.*?)\s*$/.exec(pair));
  if (pairs.every((pair) => pair !== null)) return Object.fromEntries(pairs.map(([, name, text]) => [name!, text!]));
  context.addIssue({ code: 'custom', message: 'must be name=value,...' });
  return z.NEVER;
});

/** The settings of `tutti api-server`. The nodes that it starts get all other settings from its environment. */
export const apiServerSettings = {
  apiServerAddress: setting(
    'API_SERVER_ADDR',
    serviceAddress.default({ host: '127.0.0.1', port: 7070 }),
    '127.0.0.1:7070',
    'The address where the api-server listens for the nodes and for `tutti scale`.',
  ),
  apiServerDataDirectory: setting(
    'API_SERVER_DATA_DIR',
    text.default('tutti-hosts'),
    'tutti-hosts',
    'The directory where the api-server keeps the desired state, and the disks and logs of the nodes that it starts.',
  ),
  hostProvider: setting(
    'API_SERVER_PROVIDER',
    oneOf(['process', 'docker', 'gce']).default('process'),
    'process',
    'How the nodes are run. process: as processes on this machine. docker: as containers; run the api-server in a container too. gce: as instances of Google Compute Engine; run the api-server in their network.',
    'provider',
  ),
  hostsClusterName: setting(
    'API_SERVER_CLUSTER_NAME',
    text
      .regex(
        /^[a-z][a-z0-9-]{0,39}$/,
        'must have 1 to 40 lower-case letters, digits and hyphens, and begin with a letter',
      )
      .nullable()
      .default(null),
    'the project of docker compose, else tutti',
    'The name prefix of the nodes’ containers or instances, and the value of their label tutti.cluster (tutti-cluster on Google Cloud). The api-server touches only containers and instances with this label. For API_SERVER_PROVIDER=docker and gce.',
    'cluster-name',
  ),
  dockerImage: setting(
    'API_SERVER_DOCKER_IMAGE',
    text.nullable().default(null),
    'the image of the api-server’s own container',
    `The image of the nodes. ${forDocker}`,
    'docker-image',
  ),
  dockerNetworks: setting(
    'API_SERVER_DOCKER_NETWORKS',
    names.nullable().default(null),
    'the networks of the api-server’s own container',
    `The networks of the nodes, separated by commas. ${forDocker}`,
    'docker-networks',
  ),
  dockerLabels: setting(
    'API_SERVER_DOCKER_LABELS',
    labels.default({}),
    'none',
    `Additional labels for the containers and volumes: name=value,... ${forDocker}`,
    'docker-labels',
  ),
  gceProject: setting(
    'API_SERVER_GCE_PROJECT',
    text.nullable().default(null),
    'none (required)',
    `The id of the project in which the nodes’ instances run. ${forGce}`,
    'gce-project',
  ),
  gceZone: setting(
    'API_SERVER_GCE_ZONE',
    text.nullable().default(null),
    'none (required)',
    `The zone of the nodes’ instances, such as europe-west1-b. ${forGce}`,
    'gce-zone',
  ),
  gceTemplate: setting(
    'API_SERVER_GCE_TEMPLATE',
    text.nullable().default(null),
    'none (required)',
    `The instance template of the nodes: its name or, if it is regional or belongs to another project, its selfLink. ${forGce}`,
    'gce-template',
  ),
  gceEndpoint: setting(
    'GOOGLE_COMPUTE_CUSTOM_ENDPOINT',
    httpUrl.nullable().default(null),
    'https://compute.googleapis.com/compute/v1/',
    `The base URL of the Compute Engine API, including the version, for an emulator or a private endpoint. An address with http:// gets no token. \`tutti cloud\` reads this variable too. ${forGce}`,
    null,
  ),
  desiredStateFile: optional(
    'API_SERVER_DESIRED_STATE',
    text,
    'A JSON or YAML file with numberReplicas, runningSince or both. The api-server reloads the file when it changes.',
    'desired-state',
  ),
  firstClusterPort: setting(
    'API_SERVER_FIRST_CLUSTER_PORT',
    wholeNumber(1, 64_000).default(7101),
    '7101',
    'The port on 127.0.0.1 where the first node listens for the other nodes. Each further node gets the next free port.',
    'first-cluster-port',
  ),
  firstApiPort: setting(
    'API_SERVER_FIRST_API_PORT',
    wholeNumber(1, 64_000).default(8080),
    '8080',
    'The port on 127.0.0.1 of the first node’s HTTP API. Each further node gets the next free port.',
    'first-api-port',
  ),
} satisfies Record<string, Setting>;
