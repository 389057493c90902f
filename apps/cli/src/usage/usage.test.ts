import type { Command } from 'commander';
import { type Option } from 'commander';
import { describe, expect, test, vi } from 'vitest';

import { runCommandLine } from '../command-line.ts';
import { createProgram } from '../program.ts';
import { allCommands, pathOf } from './tree.ts';
import { VALUE_CHECKS, placeholderOf, validateValue } from './values.ts';

/** A valid and an invalid value for each placeholder. Free text is invalid only when empty. */
const VALUES: Readonly<Record<string, readonly [good: string, bad: string]>> = {
  address: ['unix:///run/x.sock', 'm1:8377'],
  backup: ['skep.backup', ''],
  bytes: ['64m', 'lots'],
  capability: ['NET_ADMIN', 'net admin'],
  cidr: ['10.5.0.0/24', '10.5.0.0'],
  column: ['cpu', ''],
  command: ['sh -c "sleep 1"', 'sh -c "sleep'],
  config: ['source=site,target=/etc/site', 'target=/etc/site'],
  count: ['3', 'three'],
  cpus: ['0.5', 'half'],
  cron: ['30 3 * * *', ''],
  days: ['30', '0'],
  'docker-host': ['ssh://root@docker.test', 'docker.test'],
  domain: ['example.org', ''],
  duration: ['1m30s', 'soon'],
  email: ['ops@example.com', ''],
  expression: ['node.role==worker', 'node.role'],
  'external-ca': ['protocol=cfssl,url=https://ca.test/sign', 'url=http://ca.test'],
  file: ['/etc/hostname', '/no/such/file'],
  filter: ['name=web', 'web'],
  format: ['{{.Name}}', 'wide'],
  group: ['video', ''],
  id: ['7', ''],
  'path#key': ['secret/shop#password', 'secret/shop'],
  'hh:mm': ['03:30', '3 am'],
  'host:port': ['mail.example.com:587', ''],
  'http-url': ['http://api.example.com/ips/7', 'api.example.com'],
  json: ['{}', ''],
  'https-url': ['https://ca.example.com/acme/directory', 'http://ca.example.com'],
  'host/path': ['example.com/api', 'https://example.com'],
  hostname: ['skep.example.com', 'skep.example.com/a'],
  label: ['edge=true', '=true'],
  networks: ['192.0.2.1,10.5.0.0/24', 'balancer'],
  usage: ['70%', 'high'],
  'tcp-port': ['8443', '0'],
  image: ['nginx:1.27', 'two words'],
  ip: ['10.0.0.1', '10.0.0'],
  'ip:port': ['0.0.0.0:2377', 'a b'],
  'ip-or-interface': ['eth0', 'eth 0'],
  'ipv4-subnets': ['10.80.0.0/13', '10.80.0.0'],
  key: ['zone', ''],
  'key=value': ['zone=east', '=east'],
  kind: ['gpu', ''],
  'kind=count': ['gpu=1', 'gpu'],
  lines: ['100', 'few'],
  'mask-length': ['24', '31'],
  mode: ['host', ''],
  mount: ['type=volume,source=data,target=/data', 'type=volume,source=data'],
  name: ['web', ''],
  'name:ip': ['db:10.0.0.5', 'db'],
  'name=source': ['base=docker-image://alpine', 'base'],
  'name=value': ['LEVEL=debug', '=debug'],
  agent: ['work=/run/agent', ''],
  'id=source': ['id=key,env=PATH', 'src=key'],
  output: ['type=tar,dest=shop.tar', 'type=oci'],
  pattern: ['time(d )?out', 'time(d'],
  network: ['name=front,alias=web', 'alias=web'],
  node: ['worker-2', ''],
  'node=docker-host': ['one=tcp://docker.test:2376', 'one=docker.test'],
  number: ['4', 'last'],
  'old=new': ['docker-1=skep-1', 'docker-1'],
  option: ['ndots:1', ''],
  path: ['/data', ''],
  percent: ['90%', '101'],
  platform: ['linux/amd64', 'linux amd64'],
  port: ['8080:80', '80:http:tcp'],
  'port-ranges': ['22,9100-9110/tcp', '20-10'],
  ratio: ['0.1', '1.5'],
  repository: ['git@git.example:team/shop.git', 'a b'],
  permissions: ['host.paths,host.network', 'paths'],
  risk: ['bind-mounts', 'everything'],
  secret: ['source=key,mode=0400', 'target=key'],
  sha256: ['ab'.repeat(32), 'abc'],
  signal: ['SIGTERM', 'SIG TERM'],
  stage: ['build', ''],
  strategy: ['spread=node.labels.zone', 'pack'],
  target: ['80/udp', 'http'],
  text: ['first deploy', ''],
  time: ['10m', 'yesterday'],
  token: ['SWMTKN-1-x', ''],
  'udp-port': ['7789', '80'],
  ulimit: ['nofile=1024:2048', 'nofile'],
  names: ['data,uploads', 'data, uploads'],
  url: ['https://s3.example.com', 's3.example.com'],
};

function valuesOf(option: Option): readonly [good: string, bad: string] | undefined {
  const placeholder = placeholderOf(option);
  return placeholder?.includes('|') === true
    ? [placeholder.split('|')[0] ?? '', 'no-such-choice']
    : VALUES[placeholder ?? ''];
}

const runs: string[] = [];

/** A command tree whose actions only record that they ran. */
const STUBBED = createProgram();
const isGroup = ({ commands, registeredArguments }: Command): boolean =>
  commands.length > 0 && registeredArguments.length === 0;
for (const command of allCommands(STUBBED).filter((each) => !isGroup(each))) {
  command.action(() => {
    runs.push(pathOf(command));
  });
}

/** Builds a command line with `flag` and all required options and arguments. */
function lineFor(command: Command, flag: readonly string[]): string[] {
  const required = command.options
    .filter((option) => option.mandatory && option.long !== flag[0])
    .flatMap((option) => [option.long ?? '', valuesOf(option)?.[0] ?? '']);
  const args = command.registeredArguments.filter((argument) => argument.required).map(() => 'x');
  const names = pathOf(command)
    .split(' ')
    .filter((name) => name !== '');
  return command.parent === null ? [...flag, 'version'] : [...names, ...required, ...flag, ...args];
}

async function outcome(argv: readonly string[]): Promise<string> {
  runs.length = 0;
  try {
    await STUBBED.parseAsync([...argv], { from: 'user' });
  } catch (error) {
    return `${(error as { code: string }).code}: ${(error as Error).message}`;
  }
  return runs.length > 0 ? 'runs' : 'nothing';
}

const FLAGS = allCommands(STUBBED).flatMap((command) =>
  command.options
    .filter((option) => option.long !== '--version')
    .map((option) => ({ path: pathOf(command) || 'swarm', command, option, name: option.long ?? '' })),
);

describe('every flag of every command', () => {
  test('has a validator for its placeholder', () => {
    const unknown = FLAGS.map(({ option }) => placeholderOf(option)).filter(
      (placeholder) =>
        placeholder !== undefined && !placeholder.includes('|') && !Object.hasOwn(VALUE_CHECKS, placeholder),
    );
    expect(unknown).toEqual([]);
    expect(Object.keys(VALUE_CHECKS).sort()).toEqual(Object.keys(VALUES).sort());
  });

  test.each(Object.entries(VALUES))(
    'accepts a valid <%s> and rejects an invalid one',
    (placeholder, [good, bad]) => {
      expect(validateValue(placeholder, good)).toBeUndefined();
      expect(validateValue(placeholder, bad)).toEqual(expect.stringMatching(/./));
    },
  );

  test('parses, and names the flag when it rejects a value', async () => {
    const failures: string[] = [];
    for (const { command, option, name, path } of FLAGS) {
      const values = valuesOf(option);
      const good = await outcome(lineFor(command, values === undefined ? [name] : [name, values[0]]));
      if (good !== 'runs') {
        failures.push(`${path} ${name}: ${good}`);
      }
      const bad = values === undefined ? undefined : await outcome(lineFor(command, [name, values[1]]));
      if (bad !== undefined && !(bad.startsWith('invalid_argument') && bad.includes(name))) {
        failures.push(`${path} ${name} ${values?.[1] ?? ''}: ${bad}`);
      }
    }
    expect(failures).toEqual([]);
  }, 120_000);
});

describe('usage errors', () => {
  async function run(...argv: string[]): Promise<{ code: number; stderr: string }> {
    let stderr = '';
    const write = vi.spyOn(process.stderr, 'write').mockImplementation((chunk) => {
      stderr += String(chunk);
      return true;
    });
    try {
      return { code: await runCommandLine(argv), stderr };
    } finally {
      write.mockRestore();
    }
  }

  test.each([
    ['swarm', [], /requires a command/],
    ['a group without a subcommand', ['service'], /swarm service requires a command/],
    ['a mistyped command', ['servcie', 'ls'], /did you mean swarm service\?/],
    ['a mistyped subcommand', ['service', 'udpate', 'web'], /did you mean swarm service update\?/],
    ['a mistyped flag', ['service', 'create', '--replicsa', '3', 'nginx'], /did you mean --replicas\?/],
    ['a flag of create', ['service', 'update', '--env', 'A=1', 'web'], /use --env-add or --env-rm/],
    ['a flag of docker run', ['service', 'create', '-v', 'a:/b', 'nginx'], /--mount type=volume/],
    ['a global flag too late', ['service', 'ls', '--context', 'x'], /swarm --context \.\.\. service ls/],
    ['kubectl', ['get', 'pods'], /try: swarm service ls/],
    ['a plural', ['nodes'], /try: swarm node ls/],
    ['a synonym', ['service', 'describe', 'web'], /try: swarm service inspect/],
    ['a missing argument', ['service', 'scale'], /missing required argument 'service=replicas'/],
    ['an extra argument', ['node', 'ls', 'x'], /too many arguments/],
    ['a flag without its value', ['service', 'create', '--name'], /--name <name>' argument missing/],
    ['an invalid template', ['node', 'ls', '--format', '{{.Name'], /--format.*missing }}/s],
  ])('%s: exits with code 2 and a hint', async (_name, argv, expected) => {
    const { code, stderr } = await run(...argv);
    expect(stderr).toMatch(expected);
    expect(code).toBe(2);
  });

  test('boolean flags accept true and false, as in Docker', () => {
    const seen: unknown[] = [];
    for (const argv of [['--detach=false'], ['--detach=true'], ['--detach'], ['--wait'], []]) {
      const program = createProgram();
      const rm = allCommands(program).find((command) => pathOf(command) === 'service rm');
      rm?.action((_names: unknown, options: { detach?: boolean }) => {
        seen.push(options.detach);
      });
      program.parse(['service', 'rm', ...argv, 'web'], { from: 'user' });
    }
    expect(seen).toEqual([false, true, true, undefined, undefined]);
  });

  test("flags after the image belong to the container's command", () => {
    const program = createProgram();
    let received: unknown;
    const create = allCommands(program).find((command) => pathOf(command) === 'service create');
    create?.action((_image: unknown, argv: unknown) => {
      received = argv;
    });
    program.parse(['service', 'create', 'x', 'tool', '--init=false', '--name', ''], { from: 'user' });
    expect(received).toEqual(['tool', '--init=false', '--name', '']);
  });
});
