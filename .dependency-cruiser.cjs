// The layers of docs/internals/architecture.md as rules: imports go downward only.
const pure = [
  'raft',
  'store',
  'orchestrator',
  'compose',
  'contract',
  'docker-api',
  'wire',
  'reasons',
  'health',
  'templates',
];

/** A package may import only the listed packages (and npm packages). */
const mayImport = {
  'libs/kernel': [],
  'libs/io': ['kernel'],
  'libs/model': ['kernel'],
  'libs/raft': ['kernel'],
  'libs/store': ['kernel', 'model'],
  'libs/orchestrator': ['kernel', 'model', 'store'],
  'libs/compose': ['kernel', 'model'],
  'libs/reasons': ['model'],
  'libs/health': ['kernel', 'model', 'store', 'orchestrator', 'reasons'],
  // Its tests parse every template with compose.
  'libs/templates': ['model', 'compose'],
  'libs/contract': ['kernel', 'model'],
  'libs/docker-api': ['kernel', 'model'],
  'libs/wire': ['kernel', 'model'],
  'libs/oci': ['kernel', 'io'],
  'libs/buildkit': ['kernel'],
  'libs/controlplane': [
    'kernel',
    'io',
    'model',
    'raft',
    'store',
    'orchestrator',
    'wire',
    'contract',
    'compose',
    'reasons',
    'health',
  ],
  // It drives the agent's worker as well; see sim-imports-the-worker-only.
  'libs/sim': ['kernel', 'model', 'raft', 'store', 'orchestrator', 'wire', 'controlplane', 'agent'],
  agent: ['kernel', 'io', 'model', 'wire', 'oci', 'docker-api', 'buildkit', 'contract'],
  'apps/manager': [
    'kernel',
    'io',
    'model',
    'reasons',
    'health',
    'contract',
    'compose',
    'store',
    'orchestrator',
    'wire',
    'controlplane',
  ],
  'apps/cli': [
    'kernel',
    'io',
    'model',
    'reasons',
    'health',
    'contract',
    'compose',
    'templates',
    'buildkit',
    'oci',
    'docker-api',
    'wire',
    // See cli-imports-the-backup-reader-only.
    'controlplane',
  ],
  'apps/console': ['kernel', 'contract', 'model', 'reasons', 'compose', 'templates'],
  'packaging/machine': ['kernel', 'io'],
  'docker-dev': ['kernel', 'io', 'model', 'contract', 'oci', 'packaging/machine'],
};

const folderLayers = require('./tools/folder-layers.cjs');
const folderOf = (name) => (name === 'agent' || name.includes('/') ? name : `libs/${name}`);
const allFolders = [...Object.keys(mayImport), 'tests', 'tools'];
const escape = (text) => text.replace(/[.*+?^${}()|[\]\\]/g, '\\$&');

const layerRules = Object.entries(mayImport).map(([from, names]) => {
  const allowed = new Set([from, ...names.map(folderOf)]);
  const forbidden = allFolders.filter((folder) => !allowed.has(folder));
  return {
    name: `layer-${from.replace('/', '-')}`,
    comment: `${from} may import ${names.length === 0 ? 'no other package' : names.join(', ')}.`,
    severity: 'error',
    from: {
      path: `^${escape(from)}/`,
      pathNot: '\\.(test|itest|prop\\.test)\\.ts$|/(test|testing)/|/playwright\\.config\\.ts$',
    },
    to: { path: forbidden.map((folder) => `^${escape(folder)}/`) },
  };
});

const TESTS = '\\.(test|itest)\\.ts$|/(test|testing|bench)/';
/** In these directories, the layers also apply to test helpers. */
const STRICT = /^(agent\/src$|libs\/controlplane\/)/;
const folderRules = Object.entries(folderLayers).flatMap(([parent, names]) =>
  [...names, `(?!(?:${names.join('|')})/)[^/]+`].map((pattern, index) => ({
    name: `layer-${parent.replaceAll('/', '-')}-${names[index] ?? 'unlisted'}`,
    comment: `The folder may import ${index === 0 ? 'no other folder' : names.slice(0, index).join(', ')}.`,
    severity: 'error',
    from: { path: `^${parent}/(${pattern})/`, pathNot: STRICT.test(parent) ? '\\.i?test\\.ts$' : TESTS },
    to: {
      path: `^${parent}/`,
      pathNot: ['$1', ...names.slice(0, index)].map((name) => `^${parent}/${name}/`),
    },
  })),
);

/** Modules that product code uses only through their wrapper in libs/io. */
const wrapperRules = [
  ['child-process', '^(node:)?child_process$', 'process\\.ts$'],
  ['koffi', '(^|node_modules/)koffi(/|$)', 'libc/'],
  ['undici', '(^|node_modules/)undici(/|$)', 'http/(download-)?pool\\.ts$'],
].map(([name, path, wrapper]) => ({
  name: `${name}-only-in-io`,
  comment: 'See libs/io/README.md.',
  severity: 'error',
  from: {
    path: '^(agent|libs|apps/(cli|manager))/',
    pathNot: ['\\.(test|itest)\\.ts$|/(test|testing|bench)/', `^libs/io/src/${wrapper}`],
  },
  to: { path },
}));

module.exports = {
  forbidden: [
    ...layerRules,
    ...wrapperRules,
    ...folderRules,
    {
      name: 'no-cycles',
      severity: 'error',
      from: {},
      to: { circular: true },
    },
    {
      name: 'console-ui-is-generic',
      comment: 'Components that read the cluster state belong in components/.',
      severity: 'error',
      from: { path: '^apps/console/ui/' },
      to: {
        path: '^apps/console/(live|api|logs|terminal|edit)/',
        pathNot: '^apps/console/(live/clock|api/http|api/use-request)\\.ts$',
      },
    },
    {
      name: 'no-deep-imports',
      comment: "Another package's files are reached through its exports only.",
      severity: 'error',
      from: { path: '^(libs|apps)/([^/]+)/|^(agent|docker-dev|tests|tools)/' },
      to: {
        path: '^(libs|apps)/[^/]+/src/(?!index\\.ts$)',
        pathNot: [
          '^$1/$2/',
          '^libs/controlplane/src/consensus/driver/thread/raft-thread\\.ts$',
          '^libs/controlplane/src/(parts|migrations/compose-secrets|testing/index|cluster/loops/testing/mini-cluster|[^/]+/[^/]+/index)\\.ts$',
          '^libs/orchestrator/src/(checkers/index\\.ts$|core/commands/|features/|admin/)',
          '^libs/buildkit/src/patterns/index\\.ts$',
          '^libs/oci/src/(confined|tar|core/reference)\\.ts$',
          '^libs/wire/src/(tree-codec|rpc/endpoints)\\.ts$',
          '^libs/(kernel|oci|store)/src/testing/index\\.ts$',
          '^libs/kernel/src/(backoff|budget|closest|decode-text|deep-equal|errors|hide-secrets|host-port|ip|json|loopback|pasted-yaml|shell-quote|split-words|timers|units)\\.ts$',
          '^libs/io/src/',
          '^apps/cli/src/testing/manual-commands\\.ts$',
          '^libs/health/src/host/index\\.ts$',
          '^libs/contract/src/all-pages\\.ts$',
          '^libs/compose/src/testing/used-keys\\.ts$',
          '^libs/compose/src/(text/env-file|edit/edit-compose)\\.ts$',
          '^libs/compose/src/shape/key-(tree|help-en|help-fr)\\.ts$',
          ...Object.values(require('./libs/model/package.json').exports).map(
            (path) => `^libs/model/${path.slice(2)}$`,
          ),
          '^libs/reasons/src/(actions|en|fr|languages|remedies)\\.ts$',
        ],
      },
    },
    {
      name: 'sim-imports-the-worker-only',
      comment:
        'The simulator may import only the task worker of the agent, which does all I/O through ports.',
      severity: 'error',
      from: { path: '^libs/sim/' },
      to: { path: '^agent/src/', pathNot: '^agent/src/worker/index\\.ts$' },
    },
    {
      name: 'cli-imports-the-backup-reader-only',
      comment: 'The CLI reads backups without a cluster. For everything else, it uses the API.',
      severity: 'error',
      from: { path: '^apps/cli/', pathNot: TESTS },
      to: { path: '^libs/controlplane/', pathNot: '^libs/controlplane/src/features/offline/index\\.ts$' },
    },
    {
      name: 'controlplane-core-without-compose',
      comment: 'The Raft thread and the other entry points must not load the Compose parser.',
      severity: 'error',
      from: {
        path: '^libs/controlplane/src/',
        pathNot: ['^libs/controlplane/src/(features/(stacks|gitops|previews)/|migrations/compose-)', TESTS],
      },
      to: {
        path: '^libs/(compose/|controlplane/src/(features/(stacks|gitops|previews)/|migrations/compose-))',
      },
    },
    {
      name: 'pure-packages-do-no-io',
      severity: 'error',
      from: {
        path: `^libs/(kernel|model|${pure.join('|')})/src/`,
        pathNot: '\\.(test|prop\\.test)\\.ts$|/testing/',
      },
      to: { dependencyTypes: ['core'] },
    },
    {
      name: 'no-dev-dependencies-in-production',
      severity: 'error',
      from: {
        path: '^(libs|apps|agent)/',
        pathNot: '\\.(test|itest|spec|config)\\.tsx?$|/(test|testing)/|/app/|postcss|tools/',
      },
      to: { dependencyTypes: ['npm-dev'], pathNot: ['node_modules/@types/', 'node_modules/typescript/'] },
    },
    {
      name: 'not-to-unresolvable',
      severity: 'error',
      from: { pathNot: 'apps/console/' },
      to: { couldNotResolve: true, pathNot: ['generated'] },
    },
  ],
  options: {
    doNotFollow: { path: 'node_modules' },
    exclude: { path: '(^|/)(dist|out|\\.next|\\.tsbuild|generated|coverage)/' },
    skipAnalysisNotInRules: true,
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.base.json' },
    enhancedResolveOptions: {
      exportsFields: ['exports'],
      conditionNames: ['import', 'node', 'default', 'types'],
      extensions: ['.ts', '.tsx', '.js', '.mjs', '.json'],
    },
  },
};
