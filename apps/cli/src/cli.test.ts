import type { Command } from 'commander';
import { describe, expect, test } from 'vitest';

import { renderInfo } from './commands/cluster/cluster.ts';
import { renderCompletion } from './commands/completion.ts';
import { toQuery } from './commands/filters.ts';
import { toSpec } from './commands/network.ts';
import { nameFromImage } from './commands/service/create.ts';
import { applyTaskFlags, updateConfigOf } from './commands/service/spec-flags.ts';
import { renderPlan } from './commands/stack/plan.ts';
import { parseHost } from './connection/target.ts';
import {
  parseFileFlag,
  parseMode,
  parseMountFlag,
  parseNetworkFlag,
  parsePublishFlag,
} from './flags/parse.ts';
import { createProgram } from './program.ts';
import { renderTable } from './terminal/output.ts';
import { EXAMPLES } from './testing/examples.ts';

describe('the command line', () => {
  const program = createProgram();

  test('has the expected top-level commands', () => {
    const names = program.commands.map((command) => command.name());
    for (const name of 'init join leave ca unlock node service stack task secret config network volume image container build logs exec events top doctor login context completion'.split(
      ' ',
    )) {
      expect(names).toContain(name);
    }
  });

  test('every command has a description', () => {
    for (const command of program.commands.flatMap((noun) => [noun, ...noun.commands])) {
      expect(command.description(), command.name()).not.toBe('');
    }
  });

  test.each(Object.entries(EXAMPLES))('the examples of %s use only its own flags', (path, lines) => {
    for (const line of lines) {
      const words = (/swarm ([^)]*)/.exec(line)?.[1] ?? '').split(' ');
      const names = path.split(' ');
      expect(words.slice(0, names.length)).toEqual(names);
      const command = names.reduce<Command | undefined>(
        (at, name) => at?.commands.find((each) => each.name() === name),
        createProgram(),
      );
      const known = new Set(command?.options.flatMap(({ long, short }) => [long, short]));
      const flags = words
        .slice(names.length)
        .filter((word) => /^--[a-z]/.test(word) || (word === '-c' && path.startsWith('stack')));
      expect(flags.filter((flag) => !known.has(flag))).toEqual([]);
    }
  });

  test('completion lists the subcommands of a command', () => {
    expect(renderCompletion(program)).toMatch(/service\) words="create update ls/);
  });
});

describe('info', () => {
  test('prints only the fields that are set, inside and outside a cluster', () => {
    const outside = { version: '0.1.0', hostname: 'h1', state: 'inactive', error: '', managers: [] };
    expect(renderInfo(outside)).toBe('Host:     h1\nVersion:  0.1.0\nCluster:  inactive');
    expect(
      renderInfo({ ...outside, state: 'active', managers: [{ nodeId: 'n1', addr: '10.0.0.1:2377' }] }),
    ).toContain('Managers: 10.0.0.1:2377');
  });

  test.each([
    [['host.network', 'host.paths'], 'host permissions of deployers: host.network, host.paths'],
    [[], 'host permissions of deployers: none'],
    [
      null,
      'deployers have unrestricted host access; "swarm update --deployer-permissions none" restricts it',
    ],
  ])('prints the host permissions of deployers: %j', (deployerPermissions, text) => {
    expect(renderInfo({ deployerPermissions })).toBe(`RBAC:     ${text}`);
  });
});

describe('a network', () => {
  test('uses the overlay driver, and rejects other drivers with a hint', () => {
    expect(toSpec('front', { driver: 'overlay' })).toEqual({ name: 'front', driver: 'overlay' });
    expect(() => toSpec('front', { driver: 'bridge' })).toThrow(/docker network create/);
  });
});

describe('addresses', () => {
  test.each([
    ['unix:///run/skep/skep.sock', { kind: 'socket', socketPath: '/run/skep/skep.sock' }],
    ['https://m1:8377', { kind: 'tls', url: 'https://m1:8377' }],
    ['http://127.0.0.1:8377', { kind: 'tls', url: 'http://127.0.0.1:8377' }],
  ])('%s', (text, target) => {
    expect(parseHost(text)).toEqual(target);
  });

  test.each(['m1:8377', 'http://10.0.0.1:8377', 'ftp://x', ''])('rejects "%s"', (text) => {
    expect(() => parseHost(text)).toThrow(/--host/);
  });
});

describe('flags', () => {
  test('maps limit, restart and health flags to the task spec', () => {
    const task = applyTaskFlags(
      { container: { image: 'x' } },
      { limitMemory: '64m', limitCpu: '0.5', restartDelay: '2s', healthCmd: 'true', user: 'nobody' },
    );
    expect(task).toEqual({
      container: { image: 'x', user: 'nobody', healthcheck: { test: ['CMD-SHELL', 'true'] } },
      resources: { limits: { memoryBytes: 64 * 1024 ** 2, nanoCpus: 5e8 } },
      restart: { delayNs: 2e9 },
    });
  });

  test('keeps fields that no flag sets', () => {
    const before = { container: { image: 'x', env: ['A=1'] }, resources: { limits: { pids: 5 } } };
    expect(applyTaskFlags(before, { limitMemory: '8m' }).resources).toEqual({
      limits: { pids: 5, memoryBytes: 8 * 1024 ** 2 },
    });
    expect(applyTaskFlags(before, {})).toEqual(before);
  });

  test.each([
    ['the default driver', undefined, {}, { name: 'json-file', options: { 'max-size': '1m' } }],
    [
      'the current driver, and keeps its other options',
      { name: 'local', options: { 'max-size': '9m', 'max-file': '2' } },
      {},
      { name: 'local', options: { 'max-size': '1m', 'max-file': '2' } },
    ],
    [
      'a new driver, and drops the options of the old one',
      { name: 'local', options: { 'max-file': '2' } },
      { logDriver: 'json-file' },
      { name: 'json-file', options: { 'max-size': '1m' } },
    ],
  ])('applies --log-opt to %s', (_name, logDriver, flags, expected) => {
    const task = { container: { image: 'x' }, ...(logDriver && { logDriver }) };
    expect(applyTaskFlags(task, { ...flags, logOpt: ['max-size=1m'] }).logDriver).toEqual(expected);
  });

  test('keeps the name of a published port', () => {
    expect(parsePublishFlag('name=http,target=80')).toEqual([
      { name: 'http', protocol: 'tcp', targetPort: 80, publishMode: 'ingress' },
    ]);
  });

  test('update policy', () => {
    expect(
      updateConfigOf(
        'update',
        { updateParallelism: '2', updateMaxFailureRatio: '0.1', updateOrder: 'start-first' },
        undefined,
      ),
    ).toEqual({ parallelism: 2, maxFailurePerMille: 100, order: 'start-first' });
    expect(updateConfigOf('rollback', {}, undefined)).toBeUndefined();
  });

  test('ports, mounts, files, modes', () => {
    expect(parsePublishFlag('8080:80/udp')).toEqual([
      { protocol: 'udp', targetPort: 80, publishedPort: 8080, publishMode: 'ingress' },
    ]);
    expect(parsePublishFlag('127.0.0.1:8080:80')).toEqual([
      { protocol: 'tcp', targetPort: 80, publishedPort: 8080, publishMode: 'host', hostIp: '127.0.0.1' },
    ]);
    expect(parsePublishFlag('published=8080,target=80,mode=host')).toEqual([
      { protocol: 'tcp', targetPort: 80, publishedPort: 8080, publishMode: 'host' },
    ]);
    expect(parseNetworkFlag('name=inner,ip=10.20.0.53')).toEqual({
      target: 'inner',
      ipv4Address: '10.20.0.53',
    });
    expect(parseMountFlag('type=bind,src=/a,dst=/b,readonly')).toEqual({
      type: 'bind',
      source: '/a',
      target: '/b',
      readOnly: true,
    });
    expect(parseMountFlag('type=bind,src=/a,dst=/b,bind-recursive=readonly').bind).toEqual({
      submounts: 'readonly',
    });
    expect(parseMountFlag('type=bind,src=/a,dst=/b,bind-recursive=disabled').bind).toEqual({
      nonRecursive: true,
    });
    expect(parseFileFlag('source=key,target=k,mode=0400', '')).toEqual({
      name: 'key',
      file: { name: 'k', uid: '0', gid: '0', mode: 0o400 },
    });
    expect(parseFileFlag('site', '/').file.name).toBe('/site');
    expect(parseMode('global', undefined)).toEqual({ type: 'global' });
  });

  test.each([
    ['True', true],
    ['t', true],
    ['yes', true],
    ['FALSE', undefined],
    ['no', undefined],
    ['', undefined],
  ])('parses readonly=%s in --mount', (value, readOnly) => {
    expect(parseMountFlag(`dst=/d,readonly=${value}`).readOnly).toBe(readOnly);
  });

  test.each(['readonly', 'ro', 'bind-nonrecursive', 'volume-nocopy'])(
    'rejects a misspelled value of %s',
    (key) => {
      expect(() => parseMountFlag(`dst=/d,${key}=ture`)).toThrow(`${key} must be true or false`);
    },
  );

  test('volume options imply the local driver, and can be quoted', () => {
    const mount = parseMountFlag(
      'dst=/d,volume-opt=type=nfs,"volume-opt=o=addr=a,nfsvers=4","volume-label=a=""b"""',
    );
    expect(mount.volume).toEqual({
      driver: { name: 'local', options: { type: 'nfs', o: 'addr=a,nfsvers=4' } },
      labels: { a: '"b"' },
    });
    expect(parseMountFlag('dst=/a"b').target).toBe('/a"b');
  });

  test('a network keeps its aliases and driver options', () => {
    expect(parseNetworkFlag('name=front,alias=a,alias=b,driver-opt=x=y')).toEqual({
      target: 'front',
      aliases: ['a', 'b'],
      driverOpts: { x: 'y' },
    });
  });

  test.each<[string, () => unknown]>([
    ['an unterminated quote', () => parseMountFlag('dst=/d,"volume-opt=o=a,b')],
    ['an empty field', () => parseMountFlag('dst=/d,,ro')],
    ['a mount without target', () => parseMountFlag('type=volume,source=a')],
    ['a wrong bind-recursive', () => parseMountFlag('type=bind,src=/a,dst=/b,bind-recursive=yes')],
    ['a port without target', () => parsePublishFlag('published=80')],
    ['replicas of a global service', () => parseMode('global', '3')],
    ['an unknown mode', () => parseMode('many', undefined)],
    ['a negative number', () => parseMode('replicated', '-1')],
    ['an unknown filter', () => toQuery(['colour=red'], ['name'])],
    ['a bad size', () => applyTaskFlags({ container: { image: 'x' } }, { limitMemory: 'lots' })],
  ])('rejects %s', (_name, run) => {
    expect(run).toThrow();
  });

  test.each([
    ['nginx', 'nginx'],
    ['registry:5000/shop/web:1.2@sha256:abc', 'web'],
  ])('a service of %s is named %s', (image, name) => {
    expect(nameFromImage(image)).toBe(name);
  });
});

describe('output', () => {
  test('tables have aligned columns and no trailing spaces', () => {
    expect(
      renderTable(
        ['ID', 'NAME'],
        [
          ['1', 'web'],
          ['12345', 'a'],
        ],
      ),
    ).toBe('ID     NAME\n1      web\n12345  a');
  });

  test('a plan shows changes, drift and blockers', () => {
    const plan = {
      planId: 'p',
      baseRev: 1,
      warnings: [],
      blockers: [{ path: 'x', code: 'c', message: 'port 80 is taken' }],
      actions: [
        {
          kind: 'service',
          op: 'update',
          name: 'web',
          changes: [{ path: 'mode.replicas', before: 1, after: 3 }],
          tasksStarted: 2,
          tasksRestarted: 0,
          tasksStopped: 0,
        },
        {
          kind: 'network',
          op: 'keep',
          name: 'front',
          changes: [],
          drift: [
            { path: 'image', before: `${'r'.repeat(60)}/api:1.19.0`, after: `${'r'.repeat(60)}/api:1.18.0` },
            { path: 'mode.replicas', before: 5, after: 2 },
          ],
          tasksStarted: 0,
          tasksRestarted: 0,
          tasksStopped: 0,
        },
      ],
      impact: { tasksStarted: 2, tasksRestarted: 0, tasksStopped: 0 },
    } as const;
    const text = renderPlan({
      ...plan,
      actions: plan.actions.map((action) => ({
        ...action,
        changes: [...action.changes],
        effects: [{ code: 'autoscale.off', params: {}, message: 'Autoscaling will be turned off.' }],
        drift: 'drift' in action ? [...action.drift] : [],
      })),
      warnings: [],
      blockers: [...plan.blockers],
    });
    expect(text).toContain(
      '~ update service web\n    Autoscaling will be turned off.\n    mode.replicas: 1 → 3',
    );
    expect(text).not.toContain('keep network front');
    expect(text).toMatch(
      /to revert it\):\n {4}front image: …r+\/api:1.19.0" \(Compose file: …r+\/api:1.18.0"\)\n/,
    );
    expect(text).toContain('\n    front mode.replicas: 5 (Compose file: 2)\n');
    expect(text).toContain('blocked: port 80 is taken');
  });
});
