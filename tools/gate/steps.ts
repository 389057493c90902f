import { basename } from 'node:path';

import { KERNEL_SUITES } from '@skep/lab/vm-suites';

import { ADVISORY_JOBS } from './advisory-jobs.ts';
import { isUnitTest, isWithin } from './changed.ts';
import { isLeftToFullTier } from './first-tier.ts';
import type { Job } from './job.ts';

/** Which of the {@link COMMANDS} runs. */
export type Mode = 'check' | 'test' | 'full' | 'soak';

export const COMMANDS: Readonly<Record<Mode, string>> = {
  check: 'npm run check',
  test: 'npm test',
  full: 'npm run test:full',
  soak: 'npm run soak',
};

export const STEPS = {
  build: 'build the programs and the console, and fetch the Docker clients',
  static: 'format, lint, types, import rules and unused code',
  unit: 'unit and property tests',
  simulation: 'seeds and planted faults in the simulator',
  managers: 'the REST API, Raft and PostgreSQL on loopback',
  images: 'layers, archives and registries',
  engine: 'containers and builds on crun and runc',
  network: 'bridges, overlays and the eBPF fast path',
  docker: 'the Docker API with real clients',
  host: 'everything else that needs one real host',
  cluster: 'labs of several hosts',
  compatibility: 'the data of every release; the clients, manual and clusters of the previous one',
  packaging: 'packages, installation and adding a host over SSH',
  console: 'the console in a browser, against a fake manager',
  e2e: 'the console in a browser, against a real cluster',
  chaos: 'a real application under traffic, with random operations and faults',
  releases: 'a real application under traffic, with 50 bad releases',
  advisories: "known vulnerabilities of the components in the packages' SBOM",
  vm: 'systemd, cgroup v2, AppArmor and reboots in virtual machines',
} as const;

type Step = keyof typeof STEPS;

export function stepsOf(mode: Mode): readonly Step[] {
  const all = Object.keys(STEPS) as Step[];
  const excluded = {
    check: all.filter((step) => !['static', 'unit'].includes(step)),
    test: [
      'images',
      'engine',
      'network',
      'host',
      'packaging',
      'e2e',
      'chaos',
      'releases',
      'advisories',
      'vm',
    ],
    full: ['chaos', 'releases', 'advisories', 'vm'],
    soak: ['static'],
  };
  return all.filter((step) => !excluded[mode].includes(step));
}

export const NODE = [process.execPath, '--disable-warning=ExperimentalWarning'] as const;

/** What a lab runs. */
const LAB_INPUTS = ['agent', 'apps/manager', 'apps/cli', 'docker-dev'];

function command(step: Step, id: string, argv: readonly string[], rest: Partial<Job> = {}): Job {
  return { id, step, runner: { kind: 'command', argv }, load: 'normal', needs: [], inputs: [], ...rest };
}

const BUILD = [
  command('build', 'generate', ['node', 'tools/prisma-generate.mjs']),
  command('build', 'programs', ['turbo', 'run', 'build', '--output-logs=errors-only'], {
    needs: ['generate'],
    // Most jobs wait for this one.
    processes: 4,
  }),
  command('build', 'clients', [...NODE, 'docker-dev/clients/main.ts']),
];

const CODE = ['libs', 'apps', 'agent', 'docker-dev', 'packaging/machine', 'tests', 'tools'];

const GO_TUNING = ['GOMAXPROCS=1', 'GOGC=400'];

/**
 * Longest first, and after the build, which writes files that they read. The type checkers get one thread each, because
 * every further thread repeats most of the work.
 */
const STATIC = Object.entries({
  lint: ['env', ...GO_TUNING, 'oxlint', '--type-aware', '--max-warnings', '0', ...CODE],
  types: [
    'env',
    ...GO_TUNING,
    'node',
    'node_modules/typescript-native/bin/tsc',
    '-b',
    '--checkers',
    '1',
    '--builders',
    '1',
  ],
  'import-rules': ['depcruise', '--config', '.dependency-cruiser.cjs', ...CODE],
  'unused-code': ['knip', '--no-progress'],
  format: ['oxfmt', '--check', '.'],
}).map(([id, argv]) => command('static', id, argv, { needs: ['generate'], after: ['programs'] }));

/** The simulator's own tests run the seeds before `from`. Soak runs start at a random seed. */
const SEEDS = {
  raft: { from: 41, test: 20, full: 110, soak: 5000 },
  swarm: { from: 5, test: 3, full: 16, soak: 500 },
  storage: { from: 5, test: 2, full: 12, soak: 1000 },
  controllers: { from: 9, test: 0, full: 8, soak: 1000 },
  schedules: { from: 5, test: 0, full: 4, soak: 500 },
  stacks: { from: 5, test: 0, full: 4, soak: 500 },
  sidecars: { from: 21, test: 0, full: 2, soak: 500 },
  leases: { from: 9, test: 0, full: 16, soak: 1000 },
  replication: { from: 5, test: 0, full: 12, soak: 1000 },
  prestart: { from: 5, test: 0, full: 2, soak: 500 },
  moves: { from: 3, test: 0, full: 4, soak: 500 },
  quotas: { from: 3, test: 0, full: 2, soak: 500 },
  sso: { from: 3, test: 0, full: 2, soak: 500 },
  pools: { from: 3, test: 0, full: 2, soak: 500 },
  outages: { from: 3, test: 0, full: 4, soak: 500 },
  floating: { from: 5, test: 0, full: 4, soak: 500 },
  audit: { from: 3, test: 0, full: 2, soak: 500 },
  oneoff: { from: 3, test: 0, full: 2, soak: 500 },
  rebalance: { from: 3, test: 0, full: 2, soak: 500 },
  ca: { from: 3, test: 0, full: 2, soak: 500 },
  releases: { from: 7, test: 3, full: 16, soak: 1000 },
  readiness: { from: 3, test: 0, full: 8, soak: 500 },
  canary: { from: 3, test: 0, full: 8, soak: 500 },
  sleep: { from: 3, test: 0, full: 4, soak: 500 },
  vault: { from: 3, test: 0, full: 2, soak: 500 },
  previews: { from: 5, test: 0, full: 2, soak: 500 },
  combined: { from: 9, test: 3, full: 8, soak: 500 },
};

/** A soak run divides the seeds of a world, so that an interruption loses only minutes. */
const SOAK_JOBS_PER_WORLD = 5;

function simulationJobs(mode: Mode, randomSeed: number): readonly Job[] {
  const job = (id: string, world: string, from: number, count: number): Job => {
    const flags = [`--world=${world}`, `--from=${from}`, `--seeds=${count}`, '--keep-going'];
    return command('simulation', id, [...NODE, 'libs/sim/src/main.ts', ...flags], {
      load: 'background',
      inputs: ['libs/sim'],
    });
  };
  const worlds = Object.entries(SEEDS);
  if (mode === 'soak') {
    return Array.from({ length: SOAK_JOBS_PER_WORLD }).flatMap((_, part) =>
      worlds.map(([world, { soak }]) => {
        const count = Math.ceil(soak / SOAK_JOBS_PER_WORLD);
        return job(`seeds-${world}-${part + 1}`, world, randomSeed + part * count, count);
      }),
    );
  }
  return worlds.flatMap(([world, { from, test, full }]) => {
    const count = mode === 'full' ? full : test;
    return count === 0 ? [] : job(`seeds-${world}`, world, from, count);
  });
}

/** A rule that turns integration test files into jobs. */
interface Suite extends Partial<Pick<Job, 'load' | 'needs' | 'inputs' | 'processes' | 'printsReport'>> {
  readonly step: Step;
  /** Files and folders. A file belongs to the first suite that has it. */
  readonly paths: readonly string[];
  /** With an id the files are one job, and run in the order of `paths`. Without, each file is a job. */
  readonly id?: string;
  readonly prefix?: readonly string[];
  /** What differs in a soak run; only with an id. */
  readonly inSoak?: Pick<Job, 'load'>;
}

const IN_LAB = { load: 'cluster', needs: ['programs'], inputs: LAB_INPUTS } as const;
const itests = (folder: string, ...names: readonly string[]): string[] =>
  names.map((name) => `${folder}/${name}.itest.ts`);

/** Jobs start in this order, so the long ones come first. The files of one cluster job share a lab. */
const SUITES: readonly Suite[] = [
  // The longest cluster job of `npm test`.
  { ...IN_LAB, step: 'compatibility', paths: itests('tests/compatibility', 'stored-data') },
  {
    ...IN_LAB,
    step: 'cluster',
    id: 'cluster-four-hosts',
    paths: itests(
      'tests/integration',
      'docker-cli',
      'streams',
      'retained-logs',
      'one-off',
      'task-access',
      'linearizability',
      'failure',
      'recovery',
    ),
  },
  {
    ...IN_LAB,
    step: 'cluster',
    id: 'cluster-two-hosts',
    // The concurrent tests of swarm-cli.itest.ts each run a CLI.
    processes: 3,
    inputs: [...LAB_INPUTS, 'docs/clients.md', 'docs/ci.md', 'docs/remote-docker.md', 'packaging/libexec'],
    paths: itests(
      'tests/integration',
      'registries',
      'api',
      'remote-docker',
      'planted-secrets',
      'builds',
      'autoscale',
      'quotas',
      'schedules',
      'encrypted-networks',
      'housekeeping',
      'volume-plugins',
      'swarm-cli',
      'lost-cluster',
    ),
  },
  {
    ...IN_LAB,
    step: 'cluster',
    id: 'cluster-three-managers',
    inputs: [...LAB_INPUTS, 'docs/services/clustered-applications.md'],
    paths: itests(
      'tests/integration',
      'backups',
      'backup-destinations',
      'database',
      'clustered-applications',
      'big-lists',
    ),
    // At its full size, big-lists needs all CPUs of a small machine.
    inSoak: { load: 'exclusive' },
  },
  {
    ...IN_LAB,
    step: 'cluster',
    id: 'cluster-stack-backups',
    paths: itests('tests/integration', 'stack-backups', 'stack-moves'),
  },
  {
    ...IN_LAB,
    step: 'cluster',
    inputs: [...LAB_INPUTS, 'docs/getting-started.md'],
    paths: itests('tests/integration', 'tutorial'),
  },
  {
    ...IN_LAB,
    step: 'cluster',
    id: 'cluster-interruptions',
    paths: itests('tests/integration', 'interruptions'),
    // It then has 30 hosts.
    inSoak: { load: 'exclusive' },
  },
  { ...IN_LAB, step: 'cluster', id: 'cluster-replication', paths: ['tests/integration/replication'] },
  { ...IN_LAB, step: 'cluster', id: 'cluster-copies', paths: itests('tests/integration', 'copies') },
  {
    ...IN_LAB,
    step: 'cluster',
    id: 'month',
    printsReport: true,
    paths: ['tests/integration/month'],
    // It then starts 100,000 tasks.
    inSoak: { load: 'exclusive' },
  },
  // It saturates the machine's CPUs and disk.
  { ...IN_LAB, step: 'cluster', load: 'exclusive', paths: itests('tests/integration', 'saturation') },
  { ...IN_LAB, step: 'compatibility', paths: ['tests/compatibility'] },
  {
    ...IN_LAB,
    step: 'cluster',
    needs: ['programs', 'clients'],
    paths: itests('tests/integration', 'migrate', 'network'),
  },
  {
    ...IN_LAB,
    step: 'cluster',
    paths: ['tests/operations', 'tests/integration/traffic.itest.ts', 'tests/integration'],
  },
  {
    step: 'packaging',
    needs: ['programs'],
    inputs: [...LAB_INPUTS, 'apps/console'],
    paths: ['tests/packaging'],
  },
  { step: 'managers', id: 'controlplane', paths: ['libs/controlplane'] },
  { step: 'simulation', paths: ['libs/sim'] },
  { step: 'images', id: 'images', paths: ['libs/oci'] },
  { step: 'host', id: 'host', needs: ['programs'], inputs: ['docker-dev'], paths: [] },
  { step: 'network', paths: ['agent/src/network'] },
  { step: 'network', paths: ['agent/src/proxy/floating-ip'], prefix: ['unshare', '--net'] },
  // Like swarmd, the engine needs a private mount namespace.
  {
    step: 'engine',
    paths: ['agent/src/engine', 'agent/src/volume'],
    prefix: ['unshare', '--mount', '--propagation', 'private'],
  },
  {
    step: 'docker',
    needs: ['programs', 'clients'],
    inputs: ['apps/cli', 'docker-dev'],
    paths: ['agent/src/docker-api'],
  },
  { step: 'docker', needs: ['clients'], inputs: ['libs/compose'], paths: ['tests/compose'] },
  // It measures the delay of an event loop, which includes the time that other jobs have the CPU.
  {
    step: 'managers',
    load: 'exclusive',
    needs: ['generate'],
    paths: itests('apps/manager/test', 'heavy-input'),
  },
  {
    step: 'managers',
    needs: ['generate'],
    paths: itests('apps/manager/test', 'dns-apis', 'certificate-check'),
    prefix: ['unshare', '--net'],
  },
  { step: 'managers', needs: ['generate'], paths: ['apps/manager'] },
  { ...IN_LAB, step: 'chaos', load: 'exclusive', printsReport: true, paths: ['tests/chaos/chaos.itest.ts'] },
  { ...IN_LAB, step: 'releases', load: 'exclusive', printsReport: true, paths: ['tests/chaos/releases'] },
];

function vitestJob(suite: Suite, id: string, files: readonly string[]): Job {
  const { step, load = 'normal', needs = [], inputs = [], prefix = [], processes = 1 } = suite;
  return {
    id,
    step,
    load,
    needs,
    inputs,
    processes,
    printsReport: suite.printsReport === true,
    runner: { kind: 'vitest', config: 'vitest.itest.config.ts', files, prefix },
  };
}

/** The suite without paths receives all unmatched files, so none can be left out. */
function integrationJobs(mode: Mode, files: readonly string[]): readonly Job[] {
  const indexIn = ({ paths }: Suite, file: string): number => paths.findIndex((path) => isWithin(file, path));
  const fallback = SUITES.find(({ paths }) => paths.length === 0);
  const bySuite = Map.groupBy(
    files,
    (file) => SUITES.find((suite) => indexIn(suite, file) !== -1) ?? fallback,
  );
  return SUITES.flatMap((suite) => {
    const suiteFiles = (bySuite.get(suite) ?? []).toSorted((a, b) => indexIn(suite, a) - indexIn(suite, b));
    if (suite.id !== undefined) {
      return suiteFiles.length === 0
        ? []
        : [vitestJob({ ...suite, ...(mode === 'soak' ? suite.inSoak : {}) }, suite.id, suiteFiles)];
    }
    return suiteFiles.map((file) => {
      const name = basename(file, '.itest.ts');
      return vitestJob(suite, name.startsWith(suite.step) ? name : `${suite.step}-${name}`, [file]);
    });
  });
}

/** The manager's API tests start a server for each test, which is too slow for `npm run check`. */
function unitJobs(files: readonly string[]): readonly Job[] {
  const isApiTest = (file: string): boolean => isWithin(file, 'apps/manager/test');
  const job = (step: Step, id: string, suiteFiles: readonly string[]): Job => ({
    id,
    step,
    runner: { kind: 'vitest', config: 'vitest.config.ts', files: suiteFiles },
    load: 'normal',
    // The longest jobs must not end last.
    processes: 3,
    needs: ['generate'],
    inputs: [],
  });
  return [
    job(
      'unit',
      'unit-tests',
      files.filter((file) => !isApiTest(file)),
    ),
    job('managers', 'managers-api', files.filter(isApiTest)),
  ];
}

/** On two shared cores, a single job with all of the console's tests would reach the time limit of a job. */
const CONSOLE_JOBS = ['console-browser-1', 'console-browser-2', 'console-browser-3'];

function consoleJobs(specs: readonly string[]): readonly Job[] {
  return CONSOLE_JOBS.slice(0, specs.length).map((id, index) => ({
    id,
    step: 'console',
    runner: {
      kind: 'playwright',
      // Playwright empties its output folder when it starts.
      argv: ['playwright', 'test', '--workers=1', `--output=test-results/${id}`],
      cwd: 'apps/console',
      files: specs.filter((_, position) => position % CONSOLE_JOBS.length === index),
    },
    load: 'normal',
    // The test worker and the browser.
    processes: 2,
    needs: ['programs'],
    // Concurrent browsers would take too much CPU time from the clusters.
    after: CONSOLE_JOBS.slice(0, index),
    // The fake manager runs the agent's task state machine.
    inputs: ['agent/src/worker'],
  }));
}

function browserJobs(specs: readonly string[]): readonly Job[] {
  const within = (folder: string): readonly string[] => specs.filter((file) => isWithin(file, folder));
  return [
    ...consoleJobs(within('apps/console')),
    ...within('tests/e2e').map((file): Job => ({
      ...IN_LAB,
      id: `e2e-${basename(file, '.spec.ts')}`,
      step: 'e2e',
      runner: {
        kind: 'playwright',
        argv: [...NODE, 'tests/e2e/run.ts', `--output=test-results/e2e/${basename(file, '.spec.ts')}`],
        cwd: '.',
        files: [file],
      },
      inputs: [...LAB_INPUTS, 'apps/console'],
    })),
  ];
}

const MACHINE_FOLDER = '.cache/test-machine';
const MACHINE_VERSION = '9.8.7';

/** They run the tests that the other steps skip. Without KVM their CPUs are emulated, so each needs the whole machine. */
function virtualMachineJobs(): readonly Job[] {
  const common = { step: 'vm', load: 'exclusive', needs: ['programs'], inputs: LAB_INPUTS } as const;
  const inGuest = (id: string, files: readonly string[]): Job => ({
    ...common,
    id,
    runner: { kind: 'counting', argv: ['node', 'tools/vm.mjs', ...files] },
  });
  const onHost = (id: string, env: Readonly<Record<string, string>>): Job => ({
    ...vitestJob({ ...common, paths: [] }, `vm-${id}`, itests('tests/packaging', id)),
    env,
  });
  const packageArgs = [
    '--no-build',
    '--quick',
    '--only=machine',
    `--version=${MACHINE_VERSION}`,
    `--out=${MACHINE_FOLDER}`,
  ];
  const architecture = process.arch === 'x64' ? 'amd64' : process.arch;
  const image = `${MACHINE_FOLDER}/skep-machine_${MACHINE_VERSION}_${architecture}.tar`;
  return [
    ...Object.entries(KERNEL_SUITES).map(([name, files]) => inGuest(`vm-${name}`, files)),
    inGuest('vm-systemd', itests('agent/src/supervise/systemd', 'systemd')),
    inGuest('vm-reboot', itests('agent/src/supervise/systemd', 'reboot')),
    inGuest('vm-docker', itests('agent/src/supervise/systemd', 'docker-handover')),
    command('vm', 'vm-machine-image', [...NODE, 'tools/package.mjs', ...packageArgs], common),
    { ...onHost('machine', { SKEP_MACHINE_IMAGE: image }), needs: ['vm-machine-image'] },
    onHost('servers', { SKEP_SERVERS: '1' }),
  ];
}

/**
 * Returns every job of a mode, in the order in which they should start.
 * @param files all files of the repository
 * @param randomSeed the first simulator seed of a soak run
 */
export function planJobs(mode: Mode, files: readonly string[], randomSeed: number): readonly Job[] {
  const matching = (pattern: RegExp): readonly string[] =>
    files.filter((file) => pattern.test(file) && !(mode === 'test' && isLeftToFullTier(file)));
  const steps: readonly string[] = stepsOf(mode);
  return [
    ...BUILD,
    // CPU-bound jobs come first: labs and browsers use CPU time while they wait, so they must not be slowed down.
    ...unitJobs(files.filter(isUnitTest)),
    // Early, so that a mistake fails the gate within minutes. In `check` they yield only to the unit tests.
    ...STATIC.map((job): Job => ({ ...job, load: mode === 'check' ? 'background' : 'normal' })),
    ...simulationJobs(mode, randomSeed),
    ...browserJobs(matching(/\.spec\.ts$/)),
    ...integrationJobs(mode, matching(/\.itest\.ts$/)),
    ...ADVISORY_JOBS,
    ...virtualMachineJobs(),
  ].filter(({ id, step }) => id === 'generate' || steps.includes(step));
}
