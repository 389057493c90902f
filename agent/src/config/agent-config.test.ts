import { describe, expect, test } from 'vitest';

import { agentPaths, readCommandLine } from './agent-config.ts';

describe('readCommandLine', () => {
  test('derives all paths from the two roots', () => {
    const commandLine = readCommandLine([
      '--data-root=/d',
      '--run-root',
      '/r',
      '--label',
      'a=b=c',
      '--hostname=h1',
    ]);
    expect(commandLine).toMatchObject({
      kind: 'run',
      config: { dataRoot: '/d', runRoot: '/r', labels: { a: 'b=c' } },
    });
    if (commandLine.kind === 'run') {
      expect(agentPaths(commandLine.config)).toMatchObject({
        nodeDir: '/d/node',
        apiSocket: '/r/skep.sock',
        dockerSocket: '/r/docker.sock',
        managerSocket: '/r/manager/manager.sock',
        pidFile: '/r/swarmd.pid',
      });
    }
  });

  test.each([
    [['--data-root=relative'], '--data-root "relative": must be an absolute path'],
    [['--listen-addr=2377'], '--listen-addr "2377": must be HOST:PORT'],
    [['--listen-addr=0.0.0.0:70000'], 'with a port of at most 65535'],
    [['--hostname=-x'], 'must be a valid hostname'],
    [['--label=novalue'], 'must be KEY=VALUE'],
    [['--parallel-starts=0'], '--parallel-starts'],
    [['--registry-mirror=mirror.lan'], '--registry-mirror "mirror.lan": must be URL or DOMAIN=URL'],
    [['--registry-mirror=https://mirror.lan/path?a=b'], 'without credentials or a query'],
    [['--registry-mirror=https://me:secret@mirror.lan'], 'without credentials or a query'],
    [['--registry-certs=certs'], '--registry-certs "certs": must be an absolute path'],
    [
      ['--https-proxy=ftp://me:secret@proxy'],
      '--https-proxy "ftp://proxy": must be http://[USER:PASSWORD@]HOST:PORT',
    ],
    [['--userns-remap=a:b:c'], '--userns-remap "a:b:c": must be default, user[:group] or uid[:gid]'],
    [['--image-gc=80:90'], '--image-gc "80:90": must be off or HIGH:LOW, with 0 < LOW < HIGH <= 100'],
    [['--image-gc=101:90'], '--image-gc'],
    [['--image-gc=90'], '--image-gc'],
    [['--image-gc-age=7'], 'must be off or a duration of at least 1s'],
    [['--build-cache-size=0'], 'must be a size of at least 1m'],
    [['--log-driver=splunk'], '--log-driver "splunk": must be one of fluentd, gelf'],
    [['--log-driver=gelf'], '--log-driver: gelf-address is a required parameter; use udp://HOST:PORT'],
    [['--log-opt=tag=x', '--log-opt=max-size=big'], "--log-opt: invalid value 'big' for log opt 'max-size'"],
    [['--image-port=70000'], '--image-port "70000": must be a port number of at most 65535'],
    [['--image-port=on'], '--image-port "on": must be a port number, or 0 to disable'],
    [['--image-rate=10k'], '--image-rate "10k": must be a size of at least 1m, or 0 for no limit'],
    [['--nonsense'], '--nonsense'],
  ])('rejects %j and names the flag', (args, message) => {
    expect(() => readCommandLine(args)).toThrow(message);
  });

  test.each([
    [[], { highPercent: 90, lowPercent: 80 }],
    [['--image-gc=70:60'], { highPercent: 70, lowPercent: 60 }],
    [['--image-gc=off'], { highPercent: 0, lowPercent: 0 }],
    [[], { maxAgeMs: 7 * 86_400_000 }],
    [['--image-gc-age=off'], { maxAgeMs: 0 }],
  ])('parses the image garbage collection thresholds from %j', (args, imageGc) => {
    expect(readCommandLine(args)).toMatchObject({ config: { imageGc } });
  });

  test.each([
    [[], { imagePort: 7946, imageBytesPerSecond: 0 }],
    [['--image-port=0', '--image-rate=50m'], { imagePort: 0, imageBytesPerSecond: 50 * 1024 ** 2 }],
  ])('parses the image port and bandwidth limit from %j', (args, config) => {
    expect(readCommandLine(args)).toMatchObject({ config });
  });

  test('assigns mirrors to Docker Hub unless they name another registry', () => {
    const mirrors = [
      'https://first.lan',
      'registry.lan:5000=http://10.0.0.1:80/',
      'https://second.lan:5000/hub/',
    ];
    expect(readCommandLine(mirrors.map((text) => `--registry-mirror=${text}`))).toMatchObject({
      config: {
        registryMirrors: {
          'docker.io': ['https://first.lan', 'https://second.lan:5000/hub'],
          'registry.lan:5000': ['http://10.0.0.1:80'],
        },
        registryCertificates: '/etc/docker/certs.d',
      },
    });
  });

  test('reads proxies from the environment, and lets flags override them, even with an empty value', () => {
    const environment = { HTTPS_PROXY: 'http://proxy:3128', http_proxy: 'proxy:3128', NO_PROXY: '.lan' };
    const read = (...args: readonly string[]): unknown => {
      const commandLine = readCommandLine(args, environment);
      return commandLine.kind === 'run' ? commandLine.config.proxies : undefined;
    };
    expect(read()).toEqual({ http: 'proxy:3128', https: 'http://proxy:3128', none: '.lan' });
    expect(read('--https-proxy=http://other', '--http-proxy=', '--no-proxy=10.0.0.0/8')).toEqual({
      http: '',
      https: 'http://other',
      none: '10.0.0.0/8',
    });
  });

  test('recognizes --help and --version', () => {
    expect(readCommandLine(['--help'])).toEqual({ kind: 'help' });
    expect(readCommandLine(['--version'])).toEqual({ kind: 'version' });
  });
});
