import { readFileSync } from 'node:fs';

import { describe, expect, test } from 'vitest';

import { readCommandLine } from './agent-config.ts';
import { parseConfigFile, readConfigFile } from './config-file.ts';
import { formatUsage } from './help.ts';
import { Flags, OPTIONS } from './options.ts';
import { isSetting } from './raw-settings.ts';

const PACKAGED = new URL('../../../packaging/etc/swarmd.yaml', import.meta.url);

async function effective(text: string | Uint8Array, args: readonly string[] = []): Promise<unknown> {
  const file = await parseConfigFile('/c.yaml', typeof text === 'string' ? Buffer.from(text) : text);
  const commandLine = readCommandLine(args, {}, file);
  return commandLine.kind === 'run' ? commandLine.config : commandLine;
}

describe('a configuration file', () => {
  test('accepts no-break spaces around values', async () => {
    const text = 'parallel-starts: 3\nlabel:\n  - a=b\n'.replaceAll(' ', '\u00A0');
    expect(await effective(text)).toMatchObject({ parallelStarts: 3, labels: { a: 'b' } });
  });

  test('uses flag names as keys, and accepts a single value for a list', async () => {
    const text = 'parallel-starts: 3\nno-database: yes\nlabel:\n  - a=b\n  - c=010\ndns: 10.0.0.1\n';
    expect(await effective(text)).toMatchObject({
      parallelStarts: 3,
      hasDatabase: false,
      labels: { a: 'b', c: '010' },
      dns: ['10.0.0.1'],
    });
  });

  test('keeps values as strings, without YAML type conversion', async () => {
    expect(await effective('hostname: no\nmanager-user: 010\nlabel: [v=1.10]')).toMatchObject({
      hostname: 'no',
      managerUser: '010',
      labels: { v: '1.10' },
    });
  });

  test.each([
    ['UTF-8 with a BOM and CRLF', Buffer.from('\uFEFFhostname: h1\r\nlog-level: warn\r\n')],
    ['UTF-16LE', Buffer.from('\uFEFFhostname: h1\nlog-level: warn\n', 'utf16le')],
    ['UTF-16BE', Buffer.from('\uFEFFhostname: h1\nlog-level: warn\n', 'utf16le').swap16()],
  ])('decodes a file: %s', async (_how, bytes) => {
    expect(await effective(bytes)).toMatchObject({ hostname: 'h1', logLevel: 'warn' });
  });

  test.each(['', '# nothing\n', 'log-level:\nlabel:\ndata-root: ~\n', '---\n', 'dns: []\nlabel:\n  -\n'])(
    'treats %j as the defaults',
    async (text) => {
      expect(await effective(text)).toEqual(await effective(''));
    },
  );

  test('treats a quoted empty string as a value that overrides the proxy from the environment', async () => {
    const file = await parseConfigFile('/c.yaml', Buffer.from('https-proxy: ""'));
    const commandLine = readCommandLine([], { HTTPS_PROXY: 'http://p:1' }, file);
    expect(commandLine).toMatchObject({ config: { proxies: { https: '' } } });
  });

  test('lets flags override values, entire lists and mutually exclusive settings', async () => {
    const text = 'log-level: warn\nlabel: [a=1, b=2]\nno-database: true\nhostname: h1';
    const args = ['--log-level=error', '--label=c=3', '--database-url=postgres://db'];
    expect(await effective(text, args)).toMatchObject({
      logLevel: 'error',
      labels: { c: '3' },
      hasDatabase: true,
      databaseUrl: 'postgres://db',
      hostname: 'h1',
    });
  });

  test.each([
    ['a: 1\nlisten-adr: x', '/c.yaml:2: listen-adr: unknown setting; did you mean listen-addr?'],
    ['data_root: /x', '/c.yaml:1: data_root: unknown setting; did you mean data-root?'],
    ['help: true', '/c.yaml:1: help: only valid on the command line; remove this line'],
    ['\nlisten-addr: 2377', '/c.yaml:2: listen-addr "2377": must be HOST:PORT'],
    ['label:\n  - a=b\n  - c', '/c.yaml:3: label "c": must be KEY=VALUE'],
    ['data-root: [/a, /b]', '/c.yaml:1: data-root: must be a single value'],
    ['label: {a: b}', '/c.yaml:1: label: must be a list of strings'],
    ['no-database: maybe', '/c.yaml:1: no-database "maybe": must be true or false'],
    ['```yaml\nhostname: a\n```', '/c.yaml:1: invalid YAML: this line is a Markdown code fence'],
    ['dns: [', '/c.yaml:1: invalid YAML: '],
    ['hostname: a\nhostname: b', '/c.yaml:2: invalid YAML: Map keys must be unique'],
    ['just words', '/c.yaml:1: must be a YAML mapping, such as "log-level: info"'],
    ['https-proxy: ftp://me:secret@p', '/c.yaml:1: https-proxy "ftp://p": must be http://'],
  ])('rejects %j with the location and a hint', async (text, message) => {
    await expect(effective(text)).rejects.toThrow(message);
  });

  test('rejects a legacy encoding, and a missing file unless it is optional', async () => {
    await expect(effective(Buffer.from([0x61, 0xe4, 0x62]))).rejects.toThrow('save it as UTF-8');
    expect(await readConfigFile('/nowhere/c.yaml', true)).toEqual({ settings: [], problems: [] });
    const { problems } = await readConfigFile('/nowhere/c.yaml', false);
    expect(problems).toEqual(['/nowhere/c.yaml: cannot read the file (ENOENT): create it, or omit --config']);
  });
});

describe('--check-config', () => {
  test('reports all errors at once', async () => {
    const text = 'listen-addr: 1\nnonsense-xyz: 1\nlabel: [a, b]\nimage-gc: 1:2';
    const args = ['--check-config', '--log-levl=info', 'word', '--dns=x', '--hostname'];
    const commandLine = (await effective(text, args)) as { readonly problems: readonly string[] };
    const expected = [
      '--log-levl: unknown flag; did you mean --log-level?',
      '"word": unexpected argument; swarmd accepts only flags, such as --log-level=info',
      '--hostname: requires a value: --hostname=VALUE',
      '/c.yaml:2: nonsense-xyz: unknown setting; see swarmd --help',
      '/c.yaml:1: listen-addr "1": must be HOST:PORT, with a port of at most 65535',
      '--dns "x": ',
      '/c.yaml:3: label "a": must be KEY=VALUE',
      '/c.yaml:3: label "b": must be KEY=VALUE',
      '/c.yaml:4: image-gc "1:2": must be off or HIGH:LOW, with 0 < LOW < HIGH <= 100',
    ];
    expect(commandLine.problems).toEqual(expected.map((each): unknown => expect.stringContaining(each)));
  });

  test('prints the effective settings as valid YAML, with their source and without passwords', async () => {
    const text = 'database-url: postgres://me:secret@db/skep\nlabel: [a=1]';
    const args = ['--check-config', '--https-proxy=http://me:secret@p:1', '--no-database'];
    const commandLine = (await effective(text, args.slice(0, 2))) as { readonly settings: string };
    expect(commandLine.settings).toMatch(/^database-url: "postgres:\/\/db\/skep" +# \/c\.yaml:1$/m);
    expect(commandLine.settings).toMatch(/^https-proxy: "http:\/\/p:1" +# --https-proxy$/m);
    expect(commandLine.settings).toMatch(/^data-root: "\/var\/lib\/skep" +# default$/m);
    expect(commandLine.settings).not.toContain('secret');
    const again = (await effective(commandLine.settings, ['--check-config'])) as typeof commandLine;
    const withoutOrigins = (settings: string): string => settings.replace(/ +# .*$/gm, '');
    expect(withoutOrigins(again.settings)).toBe(withoutOrigins(commandLine.settings));
  });
});

describe('the packaged file', () => {
  const text = readFileSync(PACKAGED, 'utf8');

  test('lists every setting with its default', async () => {
    const names = Object.keys(OPTIONS).filter(isSetting);
    const lines = text.split('\n').flatMap((commandLine) => {
      const [, mark, name = '', value = ''] = /^(#?)([a-z][a-z-]+):(?: (.*))?$/.exec(commandLine) ?? [];
      return name === '' ? [] : [{ isComment: mark === '#', name, value }];
    });
    expect(lines.map(({ name }) => name).sort()).toEqual([...names].sort());
    const defaults: Readonly<Record<string, unknown>> = Flags.parse({});
    for (const { name, value, isComment } of lines.filter((commandLine) => commandLine.isComment)) {
      const fallback = defaults[name] ?? (name === 'no-database' ? false : '');
      expect(`${name}: ${value}`, String(isComment)).toBe(
        `${name}: ${Array.isArray(fallback) ? `[${fallback.join(', ')}]` : (fallback as string)}`,
      );
    }
    expect(await effective(text)).toMatchObject({ dockerSocketLink: 'auto' });
  });

  test('yields the defaults when all lines are uncommented', async () => {
    const active = text.replace(/^#(?=[a-z][a-z-]+:)/gm, '');
    const defaults = (await effective('docker-socket: auto')) as object;
    expect(await effective(active)).toEqual({ ...defaults, explicitPorts: { manager: true, image: true } });
  });

  test('lists every flag in the help', () => {
    for (const name of Object.keys(OPTIONS)) {
      expect(formatUsage()).toMatch(new RegExp(`^  --${name}( \\S+)? {2,}[A-Z]`, 'm'));
    }
  });
});
