// Runs the rehearsal within the namespaces that run-isolated.ts has created. Prints a line for each successful step.
import { parseArgs } from 'node:util';
import { owner, Principal } from '../../support/cloud/iam/principal.ts';
import { documentedRoles } from '../../support/cloud/iam/roles.ts';
import { depth } from '../../support/depth.ts';
import { rehearseCloudRun } from './cloud-run-rehearsal.ts';
import { rehearseBrokenBoots } from './deployments/broken-boots.ts';
import { Deployer } from './deployments/deployer.ts';
import { rehearseRevisions } from './deployments/revisions.ts';
import { rehearseTargetMetrics } from './deployments/target-metrics.ts';
import { rehearseThreeDays } from './deployments/three-days.ts';
import { rehearseUpgrade } from './deployments/upgrade.ts';
import { rehearseOneCommand } from './one-command.ts';
import { rehearseOwnNetwork } from './own-network.ts';
import { rehearse } from './rehearsal.ts';
import type { Scenario } from './run-isolated.ts';
import type { Setup } from './simulated-cloud.ts';

const text = { type: 'string' } as const;
const { values } = parseArgs({
  options: {
    pulumi: text,
    'language-host': text,
    'fake-gcs': text,
    wan: text,
    debian: text,
    scenario: text,
    tutti: text,
    gcloud: { ...text, multiple: true },
  },
  strict: true,
});

// Standard input closes when the parent ends for any reason. Then this process ends, and with it all others, since it
// is the first one in its namespace.
process.stdin.on('close', () => process.exit(1)).resume();
const interrupted = new AbortController();
process.on('SIGTERM', () => interrupted.abort(new Error('interrupted')));
const pulumi = { cli: values.pulumi!, languageHost: values['language-host']! };
const asOwner: Setup = {
  pulumi,
  fakeGcs: values['fake-gcs']!,
  wan: values.wan!,
  debian: values.debian!,
  gcloud: values.gcloud ?? [],
  user: owner,
};
const withRolesFor = (runtime: Parameters<typeof documentedRoles>[0]): Setup => ({
  ...asOwner,
  user: Principal.user(...documentedRoles(runtime)),
});
const say = (line: string): void => void process.stdout.write(`${line}\n`);
const { signal } = interrupted;
const revisionsOn = (runtime: 'gce' | 'cloudrun'): Promise<void> =>
  Deployer.rehearse(withRolesFor(runtime), signal, (deployer) => rehearseRevisions(deployer, runtime, say));
const upgradeOn = (runtime: 'gce' | 'cloudrun'): Promise<void> =>
  Deployer.rehearse(withRolesFor(runtime), signal, (deployer) => rehearseUpgrade(deployer, runtime, say));
// Each runtime is rehearsed by an Owner of the project, and by a user with exactly the roles of the manual.
// CI runs only the first two scenarios, as an Owner. With an existing network or account, a scenario
// switches to the roles that the manual lists for that case.
const rehearsals: Readonly<Record<Scenario, () => Promise<void>>> = {
  'pulumi-gce': () => rehearse(depth === 'all' ? asOwner : withRolesFor('gce'), say, signal),
  'pulumi-cloudrun': () => rehearseCloudRun(asOwner, say, signal),
  'revisions-gce': () => revisionsOn('gce'),
  'revisions-cloudrun': () => revisionsOn('cloudrun'),
  'upgrade-gce': () => upgradeOn('gce'),
  'upgrade-cloudrun': () => upgradeOn('cloudrun'),
  'three-days': () =>
    Deployer.rehearse(withRolesFor('sleeping'), signal, (deployer) => rehearseThreeDays(deployer, say)),
  'broken-boots': () =>
    Deployer.rehearse(withRolesFor('gce'), signal, (deployer) => rehearseBrokenBoots(deployer, say)),
  'metrics-gce': () =>
    Deployer.rehearse(withRolesFor('sleeping'), signal, (deployer) => rehearseTargetMetrics(deployer, 'gce', say)),
  'metrics-cloudrun': () =>
    Deployer.rehearse(withRolesFor('cloudrun'), signal, (deployer) => rehearseTargetMetrics(deployer, 'cloudrun', say)),
  'own-network': () => rehearseOwnNetwork(asOwner, values.tutti!, say, signal),
  'run-gce': () => rehearseOneCommand(asOwner, { tutti: values.tutti!, runtime: 'gce' }, say, signal),
  'run-cloudrun': () =>
    rehearseOneCommand(withRolesFor('cloudrun'), { tutti: values.tutti!, runtime: 'cloudrun' }, say, signal),
};
await rehearsals[values.scenario as Scenario]();
process.exit(0);
