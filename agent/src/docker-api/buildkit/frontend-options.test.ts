import { describe, expect, test } from 'vitest';

import { parseContextLocation, readFrontendOptions } from './frontend-options.ts';

describe('dockerfile.v0 options', () => {
  test('default to the client’s Dockerfile and context', () => {
    expect(readFrontendOptions({})).toMatchObject({
      filename: 'Dockerfile',
      dockerfileDirectory: 'dockerfile',
      context: { kind: 'local', name: 'context' },
      contexts: {},
      request: { noCache: false, pull: false, buildArgs: {}, labels: {}, extraHosts: [], cacheFrom: [] },
    });
  });

  test('cover every command-line flag', () => {
    const { request, contexts, sessions } = readFrontendOptions({
      'build-arg:A': '1=2',
      'build-arg:EMPTY': '',
      'build-arg:BUILDKIT_INLINE_CACHE': '1',
      'label:a.b': 'c',
      target: 'final',
      platform: 'linux/amd64',
      'no-cache': '',
      'image-resolve-mode': 'pull',
      'add-hosts': 'db=10.0.0.1,six=::1',
      ulimit: 'nofile=10:20,nproc=5',
      'shm-size': '1048576',
      memory: '1000000',
      cpusetcpus: '0-1',
      'force-network-mode': 'none',
      'cache-imports': '[{"Type":"registry","Attrs":{"ref":"app:1"}},{"Type":"gha","Attrs":{}}]',
      'context:base': 'docker-image://alpine',
      'context:lib::linux/amd64': 'local:lib-1',
      'local-sessionid:lib-1': 'other',
    });
    expect(request).toEqual({
      buildArgs: { A: '1=2', EMPTY: '', BUILDKIT_INLINE_CACHE: '1' },
      noCacheStages: [],
      labels: { 'a.b': 'c' },
      target: 'final',
      platform: 'linux/amd64',
      noCache: true,
      pull: true,
      extraHosts: ['db:10.0.0.1', 'six:::1'],
      networkMode: 'none',
      cacheFrom: ['app:1'],
      resources: {
        memoryBytes: 1_000_000,
        cpusetCpus: '0-1',
        shmBytes: 1_048_576,
        ulimits: [
          { name: 'nofile', soft: 10, hard: 20 },
          { name: 'nproc', soft: 5, hard: 5 },
        ],
      },
    });
    expect(contexts).toEqual({
      base: { kind: 'image', reference: 'alpine' },
      lib: { kind: 'local', name: 'lib-1' },
    });
    expect(sessions).toEqual({ 'lib-1': 'other' });
  });

  test('options without effect cause warnings', () => {
    expect(readFrontendOptions({ 'cgroup-parent': '' }).warnings).toEqual([]);
    const { warnings } = readFrontendOptions({ 'cgroup-parent': 'ci' });
    expect(warnings.join()).toMatch(/--cgroup-parent is ignored/);
  });

  test('hostname sets the host name of steps', () => {
    expect(readFrontendOptions({ hostname: 'h' }).request.buildArgs).toEqual({
      BUILDKIT_SANDBOX_HOSTNAME: 'h',
    });
  });

  test('a remote context provides the Dockerfile, unless the client sends one', () => {
    const context = 'https://host/repository.git#main';
    expect(readFrontendOptions({ context }).dockerfileDirectory).toBeUndefined();
    expect(readFrontendOptions({ context, dockerfilekey: 'd' }).dockerfileDirectory).toBe('d');
  });

  test.each([
    [{ requestid: 'frontend.other' }, /--call=other is not supported/],
    [{ platform: 'linux/amd64,linux/arm64' }, /multi-platform builds are not supported/],
    [{ 'context:x': 'oci-layout://x' }, /docker load/],
    [{ memory: 'much' }, /memory: "much" is not an integer/],
    [{ ulimit: 'nofile' }, /not NAME=SOFT:HARD/],
    [{ 'cache-imports': '{' }, /not valid JSON/],
  ])('rejects %o with a reason', (options: Record<string, string>, reason) => {
    expect(() => readFrontendOptions(options)).toThrow(reason);
  });

  test.each([
    ['http://buildkit-session/abc', { kind: 'upload', path: '/abc' }],
    ['https://host/context.tar.gz', { kind: 'url', url: 'https://host/context.tar.gz' }],
    ['https://host/a.git', { kind: 'git', url: 'https://host/a.git' }],
    ['git@host:a/b', { kind: 'git', url: 'git@host:a/b' }],
    ['input:target-1', { kind: 'input', name: 'target-1' }],
  ])('parses the context location %s', (text, location) => {
    expect(parseContextLocation(text)).toEqual(location);
  });
});
