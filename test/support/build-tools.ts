import { findPocketBase } from '../apps/support/pocketbase.ts';
import { findGooglePrograms } from '../cloud/proof/tools.ts';
import { findOtlpPrometheus } from '../e2e/support/prometheus.ts';
import { findChecker } from '../linearizability/history/check.ts';
import { findConsul } from './consul/find.ts';
import { byDepth } from './depth.ts';
import { findWan } from './distance/network.ts';
import { pinnedDockerCompose } from './docker/compose-program.ts';
import { findFakeGcs } from './gcs/find.ts';
import { goTool } from './go-tool.ts';
import { findGrpcurl } from './grpcurl.ts';
import { findHelm, findKubernetes } from './kubernetes/tools.ts';
import { findPulumi } from './pulumi/find.ts';
import { findRelease } from './releases.ts';
import { findSocketSite } from './socket-site.ts';
import { Unavailable } from './unavailable.ts';

/**
 * Builds the tools of the long tests before any test runs: a compiler takes all cores for minutes, and the tests beside
 * it would wait for it. If a tool cannot be built, the tests that need it say so again.
 */

type Finder = () => Promise<unknown>;

const compiled: readonly Finder[] = [
  findFakeGcs,
  findPulumi,
  findChecker,
  findSocketSite,
  findWan,
  () => goTool('strict-manifests', 'test/integration/deploy/strict'),
  () => goTool('otlp-decoder', 'test/e2e/support/otlp-decoder'),
  ...byDepth({ all: [], soak: [findOtlpPrometheus, findPocketBase] }),
];

/** These often wait for the network, so they are installed while the compiler works. */
const downloaded: readonly Finder[] = [
  pinnedDockerCompose,
  findConsul,
  findGrpcurl,
  findGooglePrograms,
  byDepth<Finder>({ all: findHelm, soak: findKubernetes }),
  () => findRelease('first'),
  () => findRelease('second'),
  () => findRelease('third'),
  () => findRelease('fourth'),
  () => findRelease('fifth'),
  () => findRelease('sixth'),
];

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

await Promise.all([compiled, downloaded].map(findEach));
