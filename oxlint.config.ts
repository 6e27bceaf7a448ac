import { defineConfig } from 'oxlint';

const all = (severity: 'error' | 'off', rules: readonly string[]): Record<string, 'error' | 'off'> =>
  Object.fromEntries(rules.map((rule) => [rule, severity]));

const plain = [
  'no-array-constructor',
  'no-console',
  'no-unused-expressions',
  'no-unused-vars',
  'no-useless-constructor',
  'no-var',
  'prefer-const',
  'prefer-rest-params',
  'prefer-spread',
];

/** They read the syntax alone. */
const ofSyntax = [
  'ban-ts-comment',
  'consistent-type-imports',
  'explicit-module-boundary-types',
  'no-duplicate-enum-values',
  'no-dynamic-delete',
  'no-empty-object-type',
  'no-explicit-any',
  'no-extra-non-null-assertion',
  'no-extraneous-class',
  'no-invalid-void-type',
  'no-misused-new',
  'no-namespace',
  'no-non-null-asserted-nullish-coalescing',
  'no-non-null-asserted-optional-chain',
  'no-require-imports',
  'no-this-alias',
  'no-unnecessary-type-constraint',
  'no-unsafe-declaration-merging',
  'no-unsafe-function-type',
  'no-wrapper-object-types',
  'prefer-as-const',
  'prefer-literal-enum-member',
  'prefer-namespace-keyword',
  'triple-slash-reference',
];

/** They know the types, as the compiler does: a floating promise in a consensus node is a bug. */
const ofTypes = [
  'await-thenable',
  'no-array-delete',
  'no-base-to-string',
  'no-deprecated',
  'no-duplicate-type-constituents',
  'no-floating-promises',
  'no-for-in-array',
  'no-generated-empty-object-type',
  'no-implied-eval',
  'no-meaningless-void-operator',
  'no-misused-promises',
  'no-misused-spread',
  'no-mixed-enums',
  'no-redundant-type-constituents',
  'no-unnecessary-boolean-literal-compare',
  'no-unnecessary-condition',
  'no-unnecessary-template-expression',
  'no-unnecessary-type-arguments',
  'no-unnecessary-type-assertion',
  'no-unnecessary-type-conversion',
  'no-unnecessary-type-parameters',
  'no-unsafe-argument',
  'no-unsafe-assignment',
  'no-unsafe-call',
  'no-unsafe-enum-assignment',
  'no-unsafe-enum-comparison',
  'no-unsafe-member-access',
  'no-unsafe-return',
  'no-unsafe-unary-minus',
  'no-useless-default-assignment',
  'only-throw-error',
  'prefer-promise-reject-errors',
  'prefer-reduce-type-parameter',
  'prefer-return-this-type',
  'related-getter-setter-pairs',
  'require-await',
  'return-await',
  'switch-exhaustiveness-check',
  'unbound-method',
  'use-unknown-in-catch-callback-variable',
];

const typescript = (rules: readonly string[]): readonly string[] => rules.map((rule) => `typescript/${rule}`);

const passedIn = 'pure folder: clock, randomness, disk and network are passed in';
const effects = ['setTimeout', 'setInterval', 'setImmediate', 'process', 'performance', 'fetch', 'console'];

export default defineConfig({
  plugins: ['typescript'],
  categories: { correctness: 'off' },
  options: { typeAware: true },
  // PocketBase runs its migration in an engine of its own, whose globals have no types here.
  ignorePatterns: ['**/node_modules/**', 'coverage/**', 'test/apps/pocketbase/**'],
  rules: {
    ...all('error', [...plain, ...typescript([...ofSyntax, ...ofTypes])]),
    'typescript/restrict-plus-operands': [
      'error',
      { allowAny: false, allowBoolean: false, allowNullish: false, allowNumberAndString: false, allowRegExp: false },
    ],
    // Numbers in messages and URLs are what this program is about.
    'typescript/restrict-template-expressions': ['error', { allowNumber: true, allowBoolean: true }],
    'max-lines-per-function': ['error', { max: 100, skipComments: true, skipBlankLines: true }],
    'max-lines': ['error', { max: 350, skipComments: true, skipBlankLines: true }],
  },
  overrides: [
    {
      files: ['test/**/*.ts'],
      rules: { 'max-lines-per-function': 'off', 'max-lines': ['error', { max: 600 }] },
    },
    {
      files: ['scripts/**', 'node/src/cli/**', 'test/bench/**', 'test/e2e/**', 'examples/**'],
      rules: { 'no-console': 'off' },
    },
    { files: ['**/*.{mjs,cjs}'], rules: all('off', typescript(['explicit-module-boundary-types', ...ofTypes])) },
    { files: ['**/*.cjs'], rules: all('off', ['typescript/no-require-imports', 'no-console']) },
    {
      files: ['node/src/**'],
      rules: {
        'no-restricted-imports': [
          'error',
          {
            paths: [
              { name: 'node:http', allowTypeImports: true, message: 'nodeHttp of lib/node-http.ts starts faster' },
            ],
          },
        ],
      },
    },
    {
      files: ['node/src/web/**'],
      rules: {
        'no-restricted-imports': [
          'error',
          { patterns: [{ group: ['node:*'], message: 'the live page runs in a browser' }] },
        ],
        'no-restricted-globals': ['error', 'process', 'Buffer'],
      },
    },
    {
      // The consensus core takes values and returns values: the same seed must replay the same cluster.
      files: [
        'node/src/consensus/raft/**',
        'node/src/cluster/state/**',
        'node/src/load/{schedule,result,measure,figures,judge,secrets,aggregate}/**',
        'node/src/load/plan/*.ts',
        'node/src/load/plan/{build,draft,files,grpc,kinds,rules,schema,template,yaml}/**',
        'node/src/load/syntax/*.ts',
        'node/src/load/syntax/{protobuf,values}/**',
        'node/src/report/*.ts',
        'node/src/report/{capacity,compare,content,html,kinds,markdown,metrics,tables,text}/**',
        'infra/src/config/**',
        'infra/src/plan/**',
        'infra/src/boot/**',
        'infra/policy/rules.ts',
      ],
      rules: {
        'no-restricted-globals': ['error', ...effects.map((name) => ({ name, message: passedIn }))],
        'no-restricted-properties': [
          'error',
          { object: 'Math', property: 'random', message: passedIn },
          { object: 'Date', property: 'now', message: passedIn },
        ],
      },
    },
  ],
});
