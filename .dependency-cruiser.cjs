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
  'templates',
];

/** A package may import only the packages named beside it (and npm packages). */
const mayImport = {
  'libs/kernel': [],
  'libs/io': ['kernel'],
  'libs/model': ['kernel'],
  'libs/raft': ['kernel'],
  'libs/store': ['kernel', 'model'],
  'libs/orchestrator': ['kernel', 'model', 'store'],
  'libs/compose': ['kernel', 'model'],
  'libs/reasons': ['model'],
  // Its tests read every text.
  'libs/templates': ['compose'],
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
  ],
  // It drives the agent's worker as well; see sim-imports-the-worker-only.
  'libs/sim': ['kernel', 'model', 'raft', 'store', 'orchestrator', 'wire', 'controlplane', 'agent'],
  agent: ['kernel', 'io', 'model', 'wire', 'oci', 'docker-api', 'buildkit', 'contract'],
  'apps/manager': [
    'kernel',
    'io',
    'model',
    'reasons',
    'contract',
    'compose',
    'store',
    'orchestrator',
    'wire',
    'controlplane',
  ],
  'apps/cli': ['kernel', 'io', 'model', 'reasons', 'contract', 'compose', 'templates', 'buildkit'],
  'apps/console': ['kernel', 'contract', 'model', 'reasons', 'compose', 'templates'],
  'packaging/machine': ['kernel', 'io'],
  'docker-dev': ['kernel', 'io', 'model', 'contract', 'oci', 'packaging/machine'],
};

/**
 * Folders of a large part, the lowest first: a room may import those named before it, and never a file that lies
 * beside them, where the whole is put together.
 */
const rooms = {
  'apps/console': [
    'messages',
    'styles',
    'live',
    'api',
    'logs',
    'terminal',
    'edit',
    'ui',
    'i18n',
    'navigation',
    'components',
    'features',
    'app',
  ],
  'apps/console/edit': ['files', 'changes', 'drafts', 'service', 'yaml'],
  'apps/console/ui': [
    'browser',
    'keyboard',
    'popups',
    'controls',
    'format',
    'status',
    'layout',
    'dialogs',
    'table',
    'lists',
    'charts',
  ],
  'apps/console/components': ['dock', 'cluster', 'changes', 'events', 'logs', 'tasks'],
  'apps/console/features': [
    'session',
    'undo',
    'usage',
    'logs',
    'map',
    'me',
    'setup',
    'access',
    'deploy',
    'history',
    'networks',
    'payloads',
    'registries',
    'notifications',
    'backups',
    'managers',
    'stacks',
    'services',
    'task',
    'service',
    'hosts',
    'containers',
    'images',
    'volumes',
    'nodes',
    'cluster',
    'upgrade',
    'overview',
    'dock',
    'palette',
    'shell',
  ],
  'agent/src/engine': [
    'api',
    'runtime',
    'state',
    'spec',
    'dockerfile',
    'container',
    'image',
    'exec',
    'build',
  ],
  'agent/src/network': [
    'address',
    'state',
    'api',
    'dns',
    'kernel',
    'nft',
    'conntrack',
    'fastpath',
    'macvlan',
    'plan',
    'firewall',
    'probe',
    'ports',
    'reconciler',
    'host',
    'container',
    'attachable',
  ],
  'agent/src/volume': ['local', 'sync', 'transfer'],
};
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

const TESTS = '\\.(test|itest)\\.ts$|/(testing|bench)/';
const roomRules = Object.entries(rooms).flatMap(([whole, names]) =>
  names.map((name, index) => ({
    name: `room-${whole.split('/').at(-1)}-${name}`,
    comment: `${whole}/${name} may import ${index === 0 ? 'no other room' : names.slice(0, index).join(', ')}.`,
    severity: 'error',
    from: { path: `^${whole}/${name}/`, pathNot: TESTS },
    to: { path: `^${whole}/`, pathNot: names.slice(0, index + 1).map((below) => `^${whole}/${below}/`) },
  })),
);

/** Modules that product code uses only through their wrapper in libs/io. */
const wrapperRules = [
  ['child-process', '^(node:)?child_process$', 'process\\.ts$'],
  ['koffi', '(^|node_modules/)koffi(/|$)', 'libc/'],
  ['undici', '(^|node_modules/)undici(/|$)', 'http/pool\\.ts$'],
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
    ...roomRules,
    {
      name: 'no-cycles',
      severity: 'error',
      from: {},
      to: { circular: true, viaOnly: { dependencyTypesNot: ['type-only'] } },
    },
    {
      name: 'console-no-type-cycles',
      severity: 'error',
      from: { path: '^apps/console/', pathNot: '/test/' },
      to: { circular: true },
    },
    {
      name: 'console-ui-is-generic',
      comment: 'Components that read the cluster state belong in components/.',
      severity: 'error',
      from: { path: '^apps/console/ui/' },
      to: {
        path: '^apps/console/(live|api|logs|terminal|edit)/',
        pathNot: '^apps/console/(live/clock|api/http|api/use-call)\\.ts$',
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
          '^libs/controlplane/src/driver/raft-thread\\.ts$',
          '^libs/controlplane/src/(parts|[^/]+/index)\\.ts$',
          '^libs/orchestrator/src/checkers/index\\.ts$',
          '^libs/oci/src/confined\\.ts$',
          '^libs/wire/src/tree-codec\\.ts$',
          '^libs/(kernel|oci)/src/testing/index\\.ts$',
          '^libs/kernel/src/(backoff|closest|deep-equal|errors|host-port|ip|shell-quote|units)\\.ts$',
          '^libs/io/src/',
          '^libs/compose/src/testing/used-keys\\.ts$',
          '^libs/compose/src/text/env-file\\.ts$',
          '^libs/compose/src/shape/key-(tree|help-en|help-fr)\\.ts$',
          '^libs/model/src/(constraint|defaults|looping|bind-recursive|stack-label|volume-storage)\\.ts$',
          '^libs/reasons/src/(actions|en|fr|languages)\\.ts$',
        ],
      },
    },
    {
      name: 'sim-imports-the-worker-only',
      comment: 'Of the agent a simulation may see the worker, which asks others for everything outside.',
      severity: 'error',
      from: { path: '^libs/sim/' },
      to: { path: '^agent/src/', pathNot: '^agent/src/worker/index\\.ts$' },
    },
    {
      name: 'controlplane-core-without-compose',
      comment: 'The Raft thread and the other entry points must not load the Compose parser.',
      severity: 'error',
      from: { path: '^libs/controlplane/src/', pathNot: ['^libs/controlplane/src/(stacks|gitops)/', TESTS] },
      to: { path: '^libs/(compose/|controlplane/src/(stacks|gitops)/)' },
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
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.base.json' },
    enhancedResolveOptions: {
      exportsFields: ['exports'],
      conditionNames: ['import', 'node', 'default', 'types'],
      extensions: ['.ts', '.tsx', '.js', '.mjs', '.json'],
    },
  },
};
