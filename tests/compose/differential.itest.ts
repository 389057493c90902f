import { spawnSync } from 'node:child_process';

import { describe, expect, test } from 'vitest';

import { exportStack, type StackSpecs } from '@skep/compose';
import { findDebianClient, findDocker } from '@skep/lab/clients';

import { FOLDER, NAMES, VARIABLES, readStack, textOf } from './stack-files.ts';

/**
 * A Docker tool that prints a Compose file in canonical form, with short syntax expanded and variables interpolated.
 * Skep must derive the same services from the original file and from that output.
 */
interface Tool {
  readonly argv: readonly string[];
  /** Files that the tool rejects. */
  readonly refuses: readonly string[];
  /** Files from which the tool drops unsupported settings. */
  readonly weakens: readonly string[];
  /** True if dollar signs in the output are literal and must not be interpolated again. */
  readonly isFinal: boolean;
}

const docker = findDocker() ?? 'docker';
const compose = findDebianClient('compose') ?? 'docker-compose-2';

/** Files that need more than Compose file format 3, which `docker stack` implements. */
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
    // Skep treats an empty `networks:` as absent.
    refuses: ['empty-values.yaml'],
    weakens: [],
    isFinal: false,
  },
};

/**
 * Removes the defaults that the tools print explicitly. The tools also make paths absolute, which drops the data
 * directories label.
 */
function withoutDefaults(service: StackSpecs['services'][number]): typeof service {
  const isDefault = (key: string, value: unknown): boolean =>
    (key === 'delayNs' && value === 0) || key === 'createMountpoint' || key.startsWith('skep.data-');
  return JSON.parse(
    JSON.stringify(service, (key, value: unknown) => (isDefault(key, value) ? undefined : value))
      .replace(/,"bind":\{\}|"bind":\{\},/g, '')
      .replace(/("target":"[^"]+)\/"/g, '$1"')
      .replaceAll('"name":"/run/secrets/', '"name":"'),
  ) as typeof service;
}

/** Sorts services, networks and variables, whose order is not significant and which the tools sort. */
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
    // A network's key is local to its file.
    networks: networks
      .map(({ spec, isExternal }) => ({ spec, isExternal }))
      .toSorted((a, b) => (a.spec.name < b.spec.name ? -1 : 1)),
    secrets: byName(secrets),
    configs: byName(configs),
  };
}

describe.each(Object.entries(TOOLS))('%s', (name, { argv, refuses, weakens, isFinal }) => {
  test.each(NAMES.filter((file) => !weakens.includes(file)))('expands %s to an equivalent stack', (file) => {
    const [program = '', ...args] = argv;
    const subcommand = name.includes('compose') ? ['config'] : [];
    const result = spawnSync(program, [...args, file, ...subcommand], {
      cwd: FOLDER,
      encoding: 'utf8',
      env: { PATH: process.env['PATH'], ...VARIABLES },
    });
    if (result.status !== 0) {
      expect(refuses, result.stderr).toContain(file);
      return;
    }
    const theirs = readStack(isFinal ? result.stdout.replaceAll('$', '$$$$') : result.stdout);
    const ours = readStack(textOf(file));
    expect([ours.errors, theirs.errors]).toEqual([[], []]);
    expect(comparable(ours.stack!)).toEqual(comparable(theirs.stack!));
  });
});

/** Drops secret values, which an export never contains. */
const withoutSecretData = (stack: StackSpecs): StackSpecs => ({
  ...stack,
  secrets: stack.secrets.map(({ name, labels }) => ({ name, labels })),
});

test.each(NAMES)('%s round-trips through a stack export', (file) => {
  const { stack } = readStack(textOf(file));
  const { name, services, networks, secrets, configs } = stack!;
  const withData = <T extends { readonly data?: Uint8Array }>(payloads: readonly T[]): T[] =>
    payloads.filter(({ data }) => data !== undefined);
  const text = exportStack({
    name,
    services,
    secrets: withData(secrets),
    configs: withData(configs),
    networks: networks.filter(({ isExternal }) => !isExternal).map(({ spec }) => spec),
  });
  const reimported = readStack(text);
  expect(reimported.errors, text).toEqual([]);
  expect(reimported.stack?.services.map(({ labels }) => labels)).toEqual(
    services.map(({ labels }) => labels),
  );
  expect(comparable(withoutSecretData(reimported.stack!)), text).toEqual(
    comparable(withoutSecretData(stack!)),
  );
});
