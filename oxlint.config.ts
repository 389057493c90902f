import type { OxlintConfig } from 'oxlint';

/**
 * Lint rules for correctness and structure. oxfmt handles formatting, and .dependency-cruiser.cjs enforces the layers
 * of docs/internals/architecture.md.
 */

type Syntax = { readonly selector: string; readonly message: string };

const bannedSyntax: readonly Syntax[] = [
  { selector: 'TSEnumDeclaration', message: 'Use a union of string literals.' },
  { selector: 'ExportAllDeclaration', message: 'Name what is exported.' },
];

const defaultExport: Syntax = { selector: 'ExportDefaultDeclaration', message: 'Use a named export.' };

// tsx, esbuild and vitest emit no decorator metadata: a parameter without @Inject would be undefined at run time.
const injectRule: Syntax = {
  selector:
    'ClassDeclaration:has(> Decorator[expression.callee.name=/^(Injectable|Controller|WebSocketGateway|Catch)$/]) MethodDefinition[kind="constructor"] > FunctionExpression > TSParameterProperty:not(:has(Decorator))',
  message: 'Each constructor parameter of a Nest class needs @Inject(Token).',
};

/** Selectors for a node at `path` that holds the text of an error or a status. */
const messageAt = (path: string): string =>
  `:matches([${path}.property.name=/^(message|err|detail)$/], [${path}.name=/^(message|err|detail)$/], [${path}.callee.name="errorMessage"])`;
const constantAt = (path: string): string =>
  `:matches([${path}.value=/[a-z] [a-z]|[a-z][ :]$/], [${path}.regex], [${path}.name=/^[A-Z][A-Z_]+$/])`;

const textMatching: readonly Syntax[] = [
  `CallExpression[callee.property.name=/^(includes|startsWith|endsWith|indexOf|match|search)$/]${messageAt('callee.object')}${constantAt('arguments.0')}`,
  `CallExpression[callee.property.name=/^(test|exec)$/]${messageAt('arguments.0')}`,
  `BinaryExpression[operator=/^[!=]==$/]${messageAt('left')}${constantAt('right')}`,
].map((selector) => ({
  selector,
  message: 'Match an error code, not message text. Text from released versions belongs in a migration.',
}));

/** Only lists that are sorted by time may be cut to their newest items. */
const partialList: readonly Syntax[] = [
  'CallExpression[arguments.0.value=/^list[A-Z]/]:not([arguments.0.value=/(Audit|Events|Revisions|Builds|Deployments|EndedTasks)$/]) Property[key.name="limit"]:not([value.value=1])',
  'Property[key.name="limit"][value.value>1000]',
].map((selector) => ({
  selector,
  message: 'A limit truncates the list. Omit it, and the client reads all pages.',
}));

/** Parsers for the output of programs and libraries that offer no codes. */
const textParsers = [
  'agent/src/engine/container/process/runtime-errors.ts',
  'apps/console/features/shell/crash.tsx',
  'apps/manager/src/request/body.ts',
];

// Decisions are pure: no clock, randomness, timers, environment or I/O.
const pureGlobals = [
  'Date',
  'setTimeout',
  'setInterval',
  'setImmediate',
  'queueMicrotask',
  'fetch',
  'process',
  'crypto',
  'performance',
].map((name) => ({ name, message: 'Pure package: take it as an argument.' }));

const purePackages = [
  'libs/kernel/src/**/*.ts',
  'libs/model/src/**/*.ts',
  'libs/raft/src/**/*.ts',
  'libs/store/src/**/*.ts',
  'libs/orchestrator/src/**/*.ts',
  'libs/compose/src/**/*.ts',
  'libs/docker-api/src/**/*.ts',
  'libs/wire/src/**/*.ts',
  'libs/reasons/src/**/*.ts',
  'libs/health/src/**/*.ts',
  'libs/templates/src/**/*.ts',
  'libs/oci/src/core/**/*.ts',
];

const tests = [
  '**/*.test.ts',
  '**/*.test.tsx',
  '**/*.itest.ts',
  '**/*.spec.ts',
  '**/testing/**',
  'tests/**',
  '**/test/**',
];

const noFetch = { name: 'fetch', message: 'Use @skep/io/http.' };
const noSetInterval = { name: 'setInterval', message: 'Use a Controller, or every() with a Timers port.' };
const httpClients = ['node:http', 'node:https', 'http', 'https'].map((name) => ({
  name,
  importNames: ['default', 'request', 'get', 'Agent'],
  message: 'Use @skep/io/http.',
}));

const config: OxlintConfig = {
  plugins: ['typescript'],
  jsPlugins: ['./tools/lint-syntax.ts'],
  categories: { correctness: 'off' },
  ignorePatterns: [
    '**/dist/**',
    '**/out/**',
    '**/.next/**',
    '**/.tsbuild/**',
    '**/generated/**',
    '**/*.d.ts',
    'apps/console/public/**',
    '**/*.mjs',
    '**/*.cjs',
    '**/*.js',
  ],
  rules: {
    'for-direction': 'error',
    'no-async-promise-executor': 'error',
    'no-case-declarations': 'error',
    'no-compare-neg-zero': 'error',
    'no-cond-assign': 'error',
    'no-constant-binary-expression': 'error',
    'no-control-regex': 'error',
    'no-debugger': 'error',
    'no-delete-var': 'error',
    'no-dupe-else-if': 'error',
    'no-duplicate-case': 'error',
    'no-empty': 'error',
    'no-empty-character-class': 'error',
    'no-empty-pattern': 'error',
    'no-empty-static-block': 'error',
    'no-ex-assign': 'error',
    'no-extra-boolean-cast': 'error',
    'no-fallthrough': 'error',
    'no-global-assign': 'error',
    'no-invalid-regexp': 'error',
    'no-irregular-whitespace': 'error',
    'no-loss-of-precision': 'error',
    'no-misleading-character-class': 'error',
    'no-nonoctal-decimal-escape': 'error',
    'no-prototype-builtins': 'error',
    'no-regex-spaces': 'error',
    'no-self-assign': 'error',
    'no-shadow-restricted-names': 'error',
    'no-sparse-arrays': 'error',
    'no-unassigned-vars': 'error',
    'no-unexpected-multiline': 'error',
    'no-unsafe-finally': 'error',
    'no-unsafe-optional-chaining': 'error',
    'no-unused-labels': 'error',
    'no-unused-private-class-members': 'error',
    'no-useless-assignment': 'error',
    'no-useless-backreference': 'error',
    'no-useless-catch': 'error',
    'no-useless-escape': 'error',
    'preserve-caught-error': 'error',
    'require-yield': 'error',
    'use-isnan': 'error',
    'valid-typeof': 'error',
    'no-var': 'error',
    'prefer-const': 'error',
    'prefer-rest-params': 'error',
    'prefer-spread': 'error',
    'no-array-constructor': 'error',
    'no-unused-expressions': 'error',
    'no-useless-constructor': 'error',
    'typescript/no-duplicate-enum-values': 'error',
    'typescript/no-dynamic-delete': 'error',
    'typescript/no-empty-object-type': 'error',
    'typescript/no-explicit-any': 'error',
    'typescript/no-extra-non-null-assertion': 'error',
    'typescript/no-extraneous-class': 'error',
    'typescript/no-invalid-void-type': 'error',
    'typescript/no-misused-new': 'error',
    'typescript/no-namespace': 'error',
    'typescript/no-non-null-asserted-nullish-coalescing': 'error',
    'typescript/no-non-null-asserted-optional-chain': 'error',
    'typescript/no-non-null-assertion': 'error',
    'typescript/no-require-imports': 'error',
    'typescript/no-this-alias': 'error',
    'typescript/no-unnecessary-type-constraint': 'error',
    'typescript/no-unsafe-declaration-merging': 'error',
    'typescript/no-unsafe-function-type': 'error',
    'typescript/no-wrapper-object-types': 'error',
    'typescript/prefer-as-const': 'error',
    'typescript/prefer-literal-enum-member': 'error',
    'typescript/prefer-namespace-keyword': 'error',
    'typescript/triple-slash-reference': 'error',
    'typescript/unified-signatures': 'error',
    'typescript/consistent-type-imports': 'error',
    eqeqeq: 'error',
    'no-console': 'error',
    'no-constant-condition': ['error', { checkLoops: 'allExceptWhileTrue' }],
    'no-unused-vars': ['error', { argsIgnorePattern: '^_', varsIgnorePattern: '^_' }],
    'typescript/ban-ts-comment': ['error', { minimumDescriptionLength: 10 }],
    curly: 'error',
    'max-depth': ['error', 4],
    'max-params': ['error', 4],
    complexity: ['error', 16],
    'max-lines-per-function': ['error', { max: 80, skipBlankLines: true, skipComments: true }],
    'skep/no-syntax': ['error', ...bannedSyntax, defaultExport, injectRule],
    // Type-aware rules.
    'typescript/await-thenable': 'error',
    'typescript/no-array-delete': 'error',
    'typescript/no-base-to-string': 'error',
    'typescript/no-confusing-void-expression': ['error', { ignoreArrowShorthand: true }],
    'typescript/no-deprecated': 'warn',
    'typescript/no-duplicate-type-constituents': 'error',
    'typescript/no-floating-promises': 'error',
    'typescript/no-for-in-array': 'error',
    'typescript/no-generated-empty-object-type': 'error',
    'typescript/no-implied-eval': 'error',
    'typescript/no-meaningless-void-operator': 'error',
    'typescript/no-misused-promises': ['error', { checksVoidReturn: { attributes: false } }],
    'typescript/no-misused-spread': 'error',
    'typescript/no-mixed-enums': 'error',
    'typescript/no-redundant-type-constituents': 'error',
    'typescript/no-unnecessary-boolean-literal-compare': 'error',
    'typescript/no-unnecessary-condition': ['error', { allowConstantLoopConditions: true }],
    'typescript/no-unnecessary-template-expression': 'error',
    'typescript/no-unnecessary-type-arguments': 'error',
    'typescript/no-unnecessary-type-assertion': 'error',
    'typescript/no-unnecessary-type-conversion': 'error',
    'typescript/no-unnecessary-type-parameters': 'error',
    'typescript/no-unsafe-argument': 'error',
    'typescript/no-unsafe-assignment': 'error',
    'typescript/no-unsafe-call': 'error',
    'typescript/no-unsafe-enum-assignment': 'error',
    'typescript/no-unsafe-enum-comparison': 'error',
    'typescript/no-unsafe-member-access': 'error',
    'typescript/no-unsafe-return': 'error',
    'typescript/no-unsafe-unary-minus': 'error',
    'typescript/no-useless-default-assignment': 'error',
    'typescript/only-throw-error': 'error',
    'typescript/prefer-promise-reject-errors': 'error',
    'typescript/prefer-reduce-type-parameter': 'error',
    'typescript/prefer-return-this-type': 'error',
    'typescript/related-getter-setter-pairs': 'error',
    'typescript/require-await': 'error',
    'typescript/restrict-plus-operands': [
      'error',
      {
        allowAny: false,
        allowBoolean: false,
        allowNullish: false,
        allowNumberAndString: false,
        allowRegExp: false,
      },
    ],
    'typescript/restrict-template-expressions': ['error', { allowNumber: true, allowBoolean: true }],
    'typescript/return-await': ['error', 'error-handling-correctness-only'],
    'typescript/unbound-method': 'error',
    'typescript/use-unknown-in-catch-callback-variable': 'error',
    'typescript/switch-exhaustiveness-check': ['error', { considerDefaultExhaustiveForUnions: true }],
  },
  overrides: [
    {
      files: ['{agent,apps/cli,apps/console}/**/*.{ts,tsx}'],
      excludeFiles: tests,
      rules: { 'skep/no-partial-list': ['error', ...partialList] },
    },
    {
      files: ['{agent,apps,libs}/**/*.{ts,tsx}'],
      excludeFiles: [...tests, '**/migrations/**', ...textParsers],
      rules: { 'skep/no-text-matching': ['error', ...textMatching] },
    },
    {
      // The stricter rules for pure packages replace these, so they must come later.
      files: ['{agent,apps/cli,apps/manager,libs}/**/*.ts'],
      excludeFiles: [
        ...tests,
        '**/bench/**',
        'libs/io/src/http/request.ts',
        'apps/cli/src/connection/text-client.ts',
      ],
      rules: {
        'no-restricted-globals': ['error', noFetch],
        'no-restricted-imports': ['error', { paths: httpClients }],
      },
    },
    {
      files: ['{apps/manager,libs/controlplane}/**/*.ts'],
      excludeFiles: [...tests, '**/bench/**'],
      rules: { 'no-restricted-globals': ['error', noFetch, noSetInterval] },
    },
    {
      files: purePackages,
      excludeFiles: tests,
      rules: {
        'no-restricted-globals': ['error', ...pureGlobals],
        'no-restricted-imports': [
          'error',
          {
            patterns: [
              {
                group: ['node:*', 'fs', 'net', 'tls', 'crypto', 'child_process'],
                message: 'Pure package: no I/O.',
              },
            ],
          },
        ],
        'no-restricted-properties': [
          'error',
          { object: 'Math', property: 'random', message: 'Take a Prng as an argument.' },
          { property: 'localeCompare', message: 'Compare by code unit: order must not depend on a locale.' },
        ],
        'skep/no-syntax': [
          'error',
          ...bannedSyntax,
          defaultExport,
          { selector: ':function[async=true]', message: 'Pure packages are synchronous.' },
        ],
      },
    },
    {
      // The RPC client awaits injected sockets and timers. The other rules of a pure package still apply.
      files: ['libs/wire/src/rpc/{client,retry}.ts'],
      rules: { 'skep/no-syntax': ['error', ...bannedSyntax, defaultExport] },
    },
    {
      files: tests,
      rules: {
        'max-lines-per-function': 'off',
        'max-params': 'off',
        complexity: 'off',
        'typescript/no-non-null-assertion': 'off',
        'typescript/no-unsafe-assignment': 'off',
        'typescript/no-unsafe-member-access': 'off',
        'typescript/no-unsafe-argument': 'off',
        'typescript/require-await': 'off',
        'typescript/unbound-method': 'off',
      },
    },
    {
      files: ['apps/manager/**/*.ts'],
      rules: {
        'typescript/no-extraneous-class': 'off',
        // Nest injects through the constructor, one parameter for each dependency.
        'max-params': ['error', 7],
      },
    },
    {
      files: ['apps/console/**/*.{ts,tsx}'],
      plugins: ['typescript', 'react'],
      rules: {
        'react/rules-of-hooks': 'error',
        'react/exhaustive-deps': 'warn',
        'react/static-components': 'error',
        'react/use-memo': 'error',
        'react/preserve-manual-memoization': 'error',
        'react/incompatible-library': 'warn',
        'react/immutability': 'error',
        'react/globals': 'error',
        'react/refs': 'error',
        'react/set-state-in-effect': 'error',
        'react/error-boundaries': 'error',
        'react/purity': 'error',
        'react/set-state-in-render': 'error',
        'react/unsupported-syntax': 'warn',
        'skep/no-syntax': ['error', ...bannedSyntax],
        'max-lines-per-function': ['error', { max: 160, skipBlankLines: true, skipComments: true }],
        complexity: ['error', 24],
      },
    },
    {
      files: ['apps/console/**/*.{ts,tsx}'],
      // A prerendered route needs a plain boundary for `useSearchParams`.
      excludeFiles: ['apps/console/app/**', 'apps/console/ui/browser/lazy.tsx'],
      rules: {
        'no-restricted-imports': [
          'error',
          {
            paths: [
              {
                name: 'react',
                importNames: ['lazy', 'Suspense'],
                message: 'Use lazyNamed and LazyBoundary, which also render on a busy page.',
              },
            ],
          },
        ],
      },
    },
    {
      // The tools that load these files require a default export.
      files: [
        '**/*.config.ts',
        'tools/lint-syntax.ts',
        'tools/gate/vitest-reporter.ts',
        'libs/kernel/src/testing/isolate-environment.ts',
      ],
      rules: { 'skep/no-syntax': ['error', ...bannedSyntax] },
    },
    {
      // Command-line programs write to the console.
      files: [
        'apps/cli/**/*.ts',
        'tools/**/*.ts',
        'docker-dev/**/*.ts',
        'libs/sim/src/main.ts',
        '**/bench/**',
      ],
      rules: { 'no-console': 'off' },
    },
  ],
};

export default config;
