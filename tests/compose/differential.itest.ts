import { spawnSync } from 'node:child_process';

import { describe, expect, test } from 'vitest';

import { exportStack, type StackSpecs } from '@skep/compose';
import { findDebianClient, findDocker } from '@skep/lab/clients';

import { FOLDER, NAMES, VARIABLES, readStack, textOf } from './stack-files.ts';

/**
 * Docker's own tools write out what a compose file means: short forms become long ones, variables are filled in. Read
 * here, both texts have to make the same services.
 */
interface Tool {
  readonly argv: readonly string[];
  /** Files that it does not take at all. */
  readonly refuses: readonly string[];
  /** Files of which it leaves out what it cannot do. */
  readonly weakens: readonly string[];
  /** What it writes out is taken as it stands: its dollar signs are no variables. */
  readonly isFinal: boolean;
}

const docker = findDocker() ?? 'docker';
const compose = findDebianClient('compose') ?? 'docker-compose-2';

/** `docker stack` knows the third version of the format, as it was when Swarm was made. */
const TOO_NEW = [
  ...[
    'airflow',
    'bridge-networks',
    'cassandra',
    'config-content',
    'dev-bits',
    'empty-values',
    'extends-here',
    'host-access',
  ],
  ...['immich', 'init-and-user', 'keycloak', 'mongo', 'null-command', 'plausible', 'profiles'],
  ...[
    'pull-and-platform',
    'registry',
    'required-variable',
    'resources',
    'scale-and-limits',
    'service-secrets',
  ],
  'transmission',
].map((name) => `${name}.yaml`);

const TOOLS: Readonly<Record<string, Tool>> = {
  'docker stack config': {
    argv: [docker, 'stack', 'config', '-c'],
    refuses: TOO_NEW,
    weakens: ['local-ports.yaml'],
    isFinal: true,
  },
  'docker compose config': {
    argv: [compose, '--project-name', 'shop', '--file'],
    // An empty `networks:` is as if it were not there.
    ...{ refuses: ['empty-values.yaml'], weakens: [], isFinal: false },
  },
};

/** What the tools write out where nothing was said, and it means the same. They make paths absolute, which drops the label. */
function withoutDefaults(service: StackSpecs['services'][number]): typeof service {
  const isDefault = (key: string, value: unknown): boolean =>
    (key === 'delayNs' && value === 0) || key === 'createMountpoint' || key === 'skep.data-directories';
  return JSON.parse(
    JSON.stringify(service, (key, value: unknown) => (isDefault(key, value) ? undefined : value))
      .replace(/,"bind":\{\}|"bind":\{\},/g, '')
      .replace(/("target":"[^"]+)\/"/g, '$1"')
      .replaceAll('"name":"/run/secrets/', '"name":"'),
  ) as typeof service;
}

/** Order has no meaning between services, networks and variables; the tools sort them. */
function comparable({ services, networks, secrets, configs }: StackSpecs): unknown {
  const byName = <T extends { readonly name: string }>(items: readonly T[]): T[] =>
    items.toSorted((a, b) => (a.name < b.name ? -1 : 1));
  return {
    services: byName(services.map(withoutDefaults)).map(({ task, ...service }) => ({
      ...service,
      task: {
        ...task,
        container: { ...task.container, env: task.container.env?.toSorted() },
        networks: task.networks?.toSorted((a, b) => (a.target < b.target ? -1 : 1)),
      },
    })),
    // What a file calls a network has no meaning outside of it.
    networks: networks
      .map(({ spec, isExternal }) => ({ spec, isExternal }))
      .toSorted((a, b) => (a.spec.name < b.spec.name ? -1 : 1)),
    secrets: byName(secrets),
    configs: byName(configs),
  };
}

describe.each(Object.entries(TOOLS))('%s', (name, { argv, refuses, weakens, isFinal }) => {
  test.each(NAMES.filter((file) => !weakens.includes(file)))('means the same by %s', (file) => {
    const [program = '', ...args] = argv;
    const more = name.includes('compose') ? ['config'] : [];
    const said = spawnSync(program, [...args, file, ...more], {
      ...{ cwd: FOLDER, encoding: 'utf8' },
      env: { PATH: process.env['PATH'], ...VARIABLES },
    });
    if (said.status !== 0) {
      expect(refuses, said.stderr).toContain(file);
      return;
    }
    const theirs = readStack(isFinal ? said.stdout.replaceAll('$', '$$$$') : said.stdout);
    const ours = readStack(textOf(file));
    expect([ours.errors, theirs.errors]).toEqual([[], []]);
    expect(comparable(ours.stack!)).toEqual(comparable(theirs.stack!));
  });
});

/** Secrets are never written out: they stay as the cluster has them. */
const withoutSecretData = (stack: StackSpecs): StackSpecs => ({
  ...stack,
  secrets: stack.secrets.map(({ name, labels }) => ({ name, labels })),
});

test.each(NAMES)('%s is made again by what is exported of its stack', (file) => {
  const { stack } = readStack(textOf(file));
  const { name, services, networks, secrets, configs } = stack!;
  const own = <T extends { readonly data?: Uint8Array }>(payloads: readonly T[]): T[] =>
    payloads.filter(({ data }) => data !== undefined);
  const text = exportStack({
    ...{ name, services, secrets: own(secrets), configs: own(configs) },
    networks: networks.filter(({ isExternal }) => !isExternal).map(({ spec }) => spec),
  });
  const again = readStack(text);
  expect(again.errors, text).toEqual([]);
  expect(again.stack?.services.map(({ labels }) => labels)).toEqual(services.map(({ labels }) => labels));
  expect(comparable(withoutSecretData(again.stack!)), text).toEqual(comparable(withoutSecretData(stack!)));
});
