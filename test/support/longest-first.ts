import { BaseSequencer, type TestSpecification } from 'vitest/node';

/**
 * The files that take longest. Vitest sorts files by size unless it knows their times, so these small files would come
 * last, and one core would have nothing to do while they run.
 */
const longest = [
  'simulation/simulation.test.ts',
  'simulation/whole/whole.test.ts',
  'simulation/known-bugs.soak.test.ts',
  'simulation/whole/session-mutants.soak.test.ts',
  'simulation/cluster-run/random-faults.test.ts',
  'simulation/cluster-run/mixed-loads.test.ts',
  'e2e/rehearse-compose.long.test.ts',
  'e2e/rehearse-cloud.long.test.ts',
  'e2e/upgrade.long.test.ts',
  'e2e/plan-sources.long.test.ts',
  'e2e/linearizability.long.test.ts',
  'e2e/install.long.test.ts',
  'e2e/windows.soak.test.ts',
  'e2e/live-page.long.test.ts',
  'e2e/cluster.test.ts',
  'e2e/try.test.ts',
  'e2e/kube-pods.soak.test.ts',
  'e2e/rehearse-cloud.soak.test.ts',
  'e2e/install-from-git.soak.test.ts',
  'e2e/consul-discovery.soak.test.ts',
  'e2e/killed-hosts.soak.test.ts',
  'e2e/gce-hosts.soak.test.ts',
  'apps/conversations.soak.test.ts',
];

export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files);
    const isLong = ({ moduleId }: TestSpecification): boolean => longest.some((end) => moduleId.endsWith(end));
    // Vitest runs the projects in the order of their first files.
    return [...new Set(sorted.map(({ project }) => project))].flatMap((project) => {
      const own = sorted.filter((file) => file.project === project);
      return [...own.filter(isLong), ...own.filter((file) => !isLong(file))];
    });
  }
}
