import { findPocketBase } from '../apps/support/pocketbase.ts';
import { findDebian } from '../cloud/machine/debian.ts';
import { findGooglePrograms } from '../cloud/proof/tools.ts';
import { findOtlpPrometheus } from '../e2e/support/prometheus.ts';
import { findChecker } from '../linearizability/history/check.ts';
import { findConsul } from './consul/find.ts';
import { findWan } from './distance/network.ts';
import { pinnedDockerCompose } from './docker/compose-program.ts';
import { findFakeGcs } from './gcs/find.ts';
import { goTool } from './go-tool.ts';
import { findGrpcurl } from './grpcurl.ts';
import { findHelm, findKubernetes } from './kubernetes/tools.ts';
import { findNomad } from './nomad/find.ts';
import { findPulumi } from './pulumi/find.ts';
import { findRelease, previousRelease } from './releases.ts';
import { findSocketSite } from './socket-site.ts';
import { Unavailable } from './unavailable.ts';

type Finder = () => Promise<unknown>;

const compiled = {
  fakeGcs: findFakeGcs,
  pulumi: findPulumi,
  checker: findChecker,
  socketSite: findSocketSite,
  wan: findWan,
  strictManifests: () => goTool('strict-manifests', 'test/integration/deploy/strict'),
  otlpDecoder: () => goTool('otlp-decoder', 'test/e2e/support/otlp-decoder'),
  otlpPrometheus: findOtlpPrometheus,
  pocketBase: findPocketBase,
} satisfies Record<string, Finder>;

/** These often wait for the network, so they are installed while the compiler works. */
const downloaded = {
  compose: pinnedDockerCompose,
  consul: findConsul,
  debian: findDebian,
  grpcurl: findGrpcurl,
  google: findGooglePrograms,
  helm: findHelm,
  kubernetes: findKubernetes,
  nomad: findNomad,
  releases: async () => {
    for (const name of [previousRelease, 'first'] as const) await findRelease(name);
  },
} satisfies Record<string, Finder>;

export type ToolName = keyof typeof compiled | keyof typeof downloaded;

/**
 * Builds or downloads these tools, before any test runs: a compiler takes all cores for minutes, and the tests beside it
 * would wait for it. A tool that this machine cannot have is only named, since the tests that need it say so again.
 */
export async function prepareTools(names: readonly ToolName[]): Promise<void> {
  const groups: readonly Partial<Record<ToolName, Finder>>[] = [compiled, downloaded];
  await Promise.all(groups.map((group) => findEach(names.flatMap((name) => group[name] ?? []))));
}

async function findEach(finders: readonly Finder[]): Promise<void> {
  for (const find of finders) {
    try {
      await find();
    } catch (error) {
      if (!(error instanceof Unavailable)) throw error;
      process.stderr.write(`${error.message}\n`);
    }
  }
}
