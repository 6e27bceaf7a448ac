import { globSync } from 'node:fs';
import { matchesGlob } from 'node:path';
import type { Depth } from './support/depth.ts';
import type { ToolName } from './support/tools.ts';

/** What a machine needs for a suite. */
export interface Needs {
  /** Debian's packages, which .ci/prepare installs. */
  readonly packages?: readonly string[];
  /** Pinned programs, which scripts/test builds or downloads before the tests. */
  readonly tools?: readonly ToolName[];
}

interface Suite extends Needs {
  /** Patterns of paths in test/, without the ending of a test's name. A file belongs to the first suite that matches. */
  readonly files: readonly string[];
  /** Patterns of the paths after whose change this suite should be soaked. */
  readonly covers: readonly string[];
  /** What only the soak needs. */
  readonly soak?: Needs;
}

const everySuite: Needs = { packages: ['curl', 'iproute2', 'iptables', 'openssl', 'procps'], tools: ['releases'] };
/** Without a font, Chromium draws no text. */
const browser = ['chromium', 'fonts-inter', 'fonts-dejavu-core'];
const packers = ['bzip2', 'unzip', 'xz-utils', 'zip', 'zstd'];

const declared = {
  simulation: {
    files: ['{unit,simulation}/**'],
    packages: ['strace'],
    covers: ['node/src/**', 'infra/**', 'proto/**', 'docs/**', '*.md', '.github/**', 'test/simulation/**'],
  },
  cloud: {
    files: ['integration/{cloud/**,deploy/cloud-init}', 'e2e/{cloud-*,gce-hosts,rehearse-cloud}'],
    covers: [
      'infra/**',
      'node/src/{for-infra,integrations/google,load/run/monitoring,server/plan-source,server/status,settings}/**',
      'examples/{pipelines,pulumi}/**',
      'test/cloud/**',
    ],
    packages: ['debootstrap', 'e2fsprogs', 'prometheus', 'python3-venv', 'shellcheck', 'systemd', 'systemd-container'],
    tools: ['debian', 'fakeGcs', 'google', 'pulumi', 'wan'],
    soak: { packages: ['jq', 'tmux'] },
  },
  containers: {
    files: [
      'integration/{api-server/under-init,deploy/compose-config,deploy/manifests,deploy/offline,deploy/systemd}',
      'e2e/{compose-*,helm-chart,kube-*,nomad,rehearse-compose,upgrade-hosts}',
    ],
    covers: [
      '{Dockerfile,docker-compose.yml,.dockerignore,.env}',
      'examples/deploy/**',
      'node/src/{api-server,cli/cluster,cli/kube,cli/temporary-cluster,integrations/consul,server,settings}/**',
    ],
    packages: ['debootstrap', 'docker.io', 'prometheus', 'systemd'],
    tools: ['compose', 'consul', 'fakeGcs', 'helm', 'strictManifests'],
    soak: { packages: ['containerd', 'containernetworking-plugins', 'runc'], tools: ['kubernetes', 'nomad'] },
  },
  packaging: {
    files: [
      'integration/deploy/**',
      'e2e/{completion,demo,ending,exit-deadlock,help,install,install-from-git,readme,reinstall,released-surface,windows}',
    ],
    covers: ['node/bin/**', 'node/src/{cli,lib,load/generator/code,load/run}/**', 'examples/{django,shop}/**'],
    packages: [...browser, 'fish', 'tmux', 'zsh'],
    // Without the preloader, Wine does not start whenever the kernel puts the heap at an address that Windows needs.
    soak: { packages: ['wine', 'wine64', 'wine64-preloader', 'python3-venv'] },
  },
  applications: {
    files: [
      'apps/**',
      'integration/{examples,import,load}/**',
      'e2e/{capacity,code,database-pool,flow,guides,history*,http2-servers,import*,nginx,odd-responses,other-servers}',
      'e2e/{otlp-*,outputs,*-page,*pipeline*,reports,resources,site,sockets,true-figures,try,url,warnings}',
    ],
    covers: ['node/src/{cli,import,lib,load,outputs,report,web}/**', 'docs/guides/**', 'examples/**', 'test/apps/**'],
    packages: [
      ...browser,
      'apache2-bin',
      'haproxy',
      'libxml2-utils',
      'nginx',
      'prometheus',
      'python3-venv',
      'tinyproxy-bin',
      ...packers,
    ],
    tools: ['consul', 'fakeGcs', 'otlpDecoder', 'socketSite'],
    soak: {
      packages: [
        ['caddy', 'nghttp2-server', 'postgresql', 'victoria-metrics'],
        ['wordpress', 'wordpress-theme-twentytwentythree', 'mariadb-server-core', 'mariadb-client-core'],
        ['php-cli', 'php-mysql', 'php-mbstring', 'php-xml'],
        ['redmine-sqlite', 'redmine', 'puma'],
      ].flat(),
      tools: ['otlpPrometheus', 'pocketBase'],
    },
  },
  cluster: {
    files: ['{integration,e2e}/**'],
    covers: [
      'node/src/{api-server,cli,cluster,consensus,integrations,lib,server,settings}/**',
      'node/src/load/{generator/engine,measure,plan,run,schedule,syntax}/**',
      'proto/**',
      'test/linearizability/**',
    ],
    packages: [...browser, 'e2fsprogs', 'pgbouncer', 'postgresql', 'prometheus', 'strace', 'tmux', 'zsh'],
    tools: ['checker', 'consul', 'fakeGcs', 'grpcurl', 'wan'],
  },
} satisfies Record<string, Suite>;

export type SuiteName = keyof typeof declared;
export const suites: Readonly<Record<SuiteName, Suite>> = declared;
export const suiteNames = Object.keys(suites) as readonly SuiteName[];

const testEnding = /(\.long|\.soak)?\.test\.ts$/;

/** Returns the suite of a test file, or undefined for any other path. Paths begin at the repository's root. */
export function suiteOf(path: string): SuiteName | undefined {
  if (!testEnding.test(path)) return undefined;
  const stem = path.replace(testEnding, '');
  return suiteNames.find((name) => suites[name].files.some((pattern) => matchesGlob(stem, `test/${pattern}`)));
}

/** Returns the test files of these suites, at every depth. */
export function filesOf(names: readonly SuiteName[]): readonly string[] {
  return globSync('test/**/*.test.ts').filter((file) => names.includes(suiteOf(file)!));
}

/** Returns the suites that these changed paths can affect. A path that no suite covers can affect them all. */
export function suitesCovering(paths: readonly string[]): readonly SuiteName[] {
  const affected = paths.flatMap((path) => {
    const covering = suiteNames.filter((name) => suites[name].covers.some((pattern) => matchesGlob(path, pattern)));
    return suiteOf(path) ?? (covering.length > 0 ? covering : suiteNames);
  });
  return suiteNames.filter((name) => affected.includes(name));
}

export function needsOf(names: readonly SuiteName[], depth: Depth): Required<Needs> {
  const chosen = names.map((name) => suites[name]);
  const needs = [everySuite, ...chosen, ...(depth === 'soak' ? chosen.flatMap(({ soak }) => soak ?? []) : [])];
  return {
    packages: [...new Set(needs.flatMap(({ packages = [] }) => packages))],
    tools: [...new Set(needs.flatMap(({ tools = [] }) => tools))],
  };
}
