// Which folder may import which (ARCHITECTURE.md, "Where things live"). Type-only imports count as well.
const ours = '^node/src/';
const only = (folder, ...allowed) => ({
  name: `${folder}-imports`,
  comment: `${folder} may import only: ${allowed.join(', ') || 'no other folder'}`,
  severity: 'error',
  from: { path: `${ours}${folder}/` },
  to: { path: ours, pathNot: [folder, ...allowed].map((name) => `${ours}${name}`) },
});
const except = (rule, path) => ({ ...rule, from: { ...rule.from, pathNot: `${ours}${path}` } });
const pureOfPlatform = (folder, root = ours) => ({
  name: `${folder}-is-pure`,
  comment: `${folder} is pure, so it may not import modules of Node.js`,
  severity: 'error',
  from: { path: `${root}${folder}/` },
  to: { dependencyTypes: ['core'] },
});
/** Code outside a part may import only its entry files. */
const enteredThrough = (part, ...entries) => ({
  name: `${part}-has-entry-files`,
  comment: `use an operation of an entry file in ${part}/; general helpers belong in lib/`,
  severity: 'error',
  from: { pathNot: `${ours}${part}/` },
  to: { path: `${ours}${part}/`, pathNot: entries.map((name) => `${ours}${part}/${name}\\.ts$`) },
});
/** The Pulumi program. Its pure folders do not import Pulumi, so that tests and readers can do without it. */
const infra = '^infra/src/';
const onlyInfra = (folder, ...allowed) => ({
  name: `infra-${folder}-imports`,
  comment: `infra's ${folder} may import only: ${allowed.join(', ') || 'no other folder'}`,
  severity: 'error',
  from: { path: `${infra}${folder}/` },
  to: {
    path: '^(infra|node|scripts|test)/',
    pathNot: [
      'node_modules',
      `${ours}lib/`,
      `${infra}${folder}/`,
      ...allowed.map((name) => (name.startsWith('^') ? name : `${infra}${name}`)),
    ],
  },
});

/** These folders of infra/ lead up to `tutti cloud`, and each may import only those before it. */
const sharedInfra = ['google', 'operations', 'gate', 'cloud'];

/** Each folder of load/ may import only those before it. */
const loadLayers =
  'syntax plan schedule result measure secrets generator figures judge validate aggregate edit history run'.split(' ');

/** Other parts may import any file of these folders of load/, which only compute. The judge is not among them. */
const pureFolders = '(syntax|plan|schedule|result|measure|secrets|figures|aggregate)';
const pureLoad = `load/${pureFolders}/`;

/** node/src/load/plan/README.md says what each of them is for. */
const planEntries = [
  'plan|limits|statuses|step-classes|mistake|warning',
  'steps|flow|secrets|schedules|estimates|request-limit|describe-load|thresholds|metrics|monitoring|splits',
  'plan-files|rows|found-rows|row-times|grpc-messages|reflection',
  'text|document|raw-values|stored',
].map((names) => `(${names})`);

export default {
  forbidden: [
    { name: 'no-cycles', severity: 'error', from: {}, to: { circular: true } },
    { name: 'no-unresolvable', severity: 'error', from: {}, to: { couldNotResolve: true } },
    enteredThrough('consensus', 'index', 'hosting', 'joining', 'consul', 'network'),
    // `tutti run` starts its generators before it loads the rest, so that both load at the same time.
    enteredThrough('load', '[^/]+', `${pureFolders}/.+`, 'run/generators/generator-launcher'),
    enteredThrough('load/plan', ...planEntries),
    {
      ...enteredThrough('load/judge', 'index', '(baseline|course|responses|thresholds)/index'),
      // The entry files of load/ offer the judge to the other parts.
      from: { pathNot: `${ours}load/(judge/|[^/]+$)` },
    },
    {
      name: 'the-parser-is-loaded-on-demand',
      comment: 'it takes long to load, so use load/parsing.ts or load/editing.ts, and never in a generator',
      severity: 'error',
      from: { pathNot: `${ours}load/(plan/|validate/|edit/|secrets/mask-plan|parsing|editing)` },
      to: { path: `${ours}load/plan/(text|document)\\.ts$` },
    },
    {
      name: 'infra-uses-entry-files',
      comment: 'import from node/src/for-infra or lib/, or from an entry file or a pure folder of load/',
      severity: 'error',
      from: { path: '^infra/' },
      to: { path: ours, pathNot: `${ours}(for-infra|load|lib)/` },
    },
    only('lib'),
    only('consensus/raft', 'lib/'),
    ...['state', 'leadership', 'replication', 'membership', 'election'].map((folder, at, folders) =>
      only(
        `consensus/raft/${folder}`,
        ...['core.ts', 'messages.ts', 'types.ts', ...folders.slice(0, at)].map((name) => `consensus/raft/${name}`),
        'lib/',
      ),
    ),
    only('consensus/storage', 'consensus/raft/', 'lib/'),
    only('consensus/transport', 'consensus/raft/', 'lib/'),
    except(only('consensus', 'lib/'), 'consensus/discovery/'),
    // Discovery shares its clients with the plan sources and the api-server, which know nothing of consensus.
    only('consensus/discovery', 'consensus/', 'integrations/consul/', 'integrations/api-server/', 'lib/'),
    ...loadLayers.map((folder, at) =>
      only(
        `load/${folder}`,
        ...loadLayers.slice(0, at).map((name) => `load/${name}/`),
        'lib/',
        ...(folder === 'run' ? ['settings/'] : []),
        ...(folder === 'syntax' ? ['load/plan/limits.ts'] : []),
      ),
    ),
    only('load/schedule', 'load/plan/(plan|schedules|limits|request-limit|describe-load)', 'lib/'),
    // Scenarios know protocols only by their interface, and the HTTP client knows nothing of scenarios.
    only(
      'load/generator/scenario',
      'load/generator/(timer-heap|user-rotation|usual-time|event-loop|response|http/cookie-jar|http/http-cache)',
      'load/(syntax|plan|measure|secrets)/',
      'lib/',
    ),
    only(
      'load/generator/http',
      'load/generator/(event-loop|queue|response|usual-time)',
      'load/(syntax|plan|measure|secrets)/',
      'lib/',
    ),
    only('load/figures', 'load/(plan|result|measure)/', 'lib/'),
    only('load', 'settings/', 'lib/'),
    only('report', pureLoad, 'load/(plan-text|judgement|comparisons|saved-results).ts', 'lib/'),
    only('cluster/state', pureLoad, 'load/live-thresholds.ts', 'lib/'),
    only('cluster/coordinator', 'cluster/state/', 'consensus/', 'load/', 'lib/'),
    only('cluster/agent', 'cluster/state/', 'consensus/', 'load/', 'lib/'),
    only('cluster', 'consensus/', 'load/', 'lib/'),
    only('integrations', 'lib/'),
    only('settings', 'lib/'),
    // Only a replay's play sends anything. The rest reads a page with the generators' parser, so that it finds what they do.
    except(only('import', 'load/(syntax|plan|secrets)/', 'load/parsing.ts', 'lib/'), 'import/replay/play.ts'),
    only('import/replay', 'import/', 'load/', 'settings/', 'lib/'),
    only('web', 'report/', pureLoad, 'load/(judgement|comparisons).ts', 'lib/'),
    only('outputs', 'report/', 'load/', 'integrations/google/credentials.ts', 'settings/', 'lib/'),
    only('server', 'cluster/', 'consensus/', 'integrations/', 'outputs/', 'report/', 'load/', 'settings/', 'lib/'),
    {
      name: 'google-libraries-are-loaded-on-demand',
      comment: 'they take a tenth of a second to load, so only nodes that use Google Cloud do it',
      severity: 'error',
      from: { path: ours },
      to: {
        path: 'node_modules/(google-|gaxios|gcp-|@google-cloud/)',
        dynamic: false,
        dependencyTypesNot: ['type-only'],
      },
    },
    ...['consensus/raft', 'load/(plan|schedule|result|measure|figures|secrets|aggregate)', 'cluster/state'].map(
      (folder) => pureOfPlatform(folder),
    ),
    // A digest tells whether two runs had the same load.
    { ...pureOfPlatform('load/judge'), to: { dependencyTypes: ['core'], pathNot: '^crypto$' } },
    pureOfPlatform('load/generator/http/http2/(framing|hpack)'),
    except(pureOfPlatform('load/syntax'), 'load/syntax/expression/'),
    except(pureOfPlatform('report'), 'report/thread/'),
    onlyInfra('plan', 'outputs.ts', `${ours}load/(syntax|plan)/`, `${ours}(load/traffic|for-infra/settings).ts`),
    onlyInfra('config', 'plan/'),
    onlyInfra('boot', 'plan/', `${ours}for-infra/settings.ts`),
    onlyInfra('bundle', 'config/', 'plan/', `${ours}for-infra/nodes.ts`),
    onlyInfra('components', 'plan/', 'boot/', 'config/', 'bundle/', `${ours}for-infra/nodes.ts`),
    ...sharedInfra.map((folder, at) =>
      onlyInfra(
        folder,
        ...sharedInfra.slice(0, at).map((each) => `${each}/`),
        '(plan|config)/',
        '(boot/report|existing-account|failure|google-metrics|outputs|plan-file|plan-limits).ts',
        ours,
      ),
    ),
    {
      name: 'infra-entries-stay-on-top',
      comment: 'the command and the component stand on the other folders; move what they share to operations/ or gate/',
      severity: 'error',
      from: { path: infra, pathNot: `${infra}(cloud|pulumi)/` },
      to: { path: `${infra}(cloud|pulumi)/` },
    },
    // A hash of its name selects the subnet of a region.
    { ...pureOfPlatform('plan', infra), to: { dependencyTypes: ['core'], pathNot: '^crypto$' } },
    ...['config', 'boot'].map((folder) => pureOfPlatform(folder, infra)),
    {
      name: 'infra-without-pulumi',
      comment: 'these folders are pure, so they may not import Pulumi',
      severity: 'error',
      from: { path: `${infra}(plan|config|boot|bundle)/` },
      to: { path: 'node_modules/@pulumi/' },
    },
    {
      name: 'cloud-libraries-stay-in-infra',
      comment: 'nodes are installed without them (docs/dependencies.md)',
      severity: 'error',
      from: { path: ours },
      to: { path: ['^infra/', 'node_modules/@pulumi/'] },
    },
  ],
  options: {
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.json' },
    doNotFollow: { path: 'node_modules' },
    enhancedResolveOptions: {
      exportsFields: ['exports'],
      conditionNames: ['tutti-source', 'import', 'node', 'default'],
    },
  },
};
