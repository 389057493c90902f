import { describe, expect, test } from 'vitest';

import { parseStack, type StackInput } from '../parse-stack.ts';
import type { StackBuild } from './builds.ts';

const DIGEST = `sha256:${'ab'.repeat(32)}`;

function read(text: string, options: Partial<StackInput> = {}) {
  const result = parseStack({ name: 'shop', text, isBuilding: true, ...options });
  return {
    builds: result.ok ? result.stack.builds : [],
    services: result.ok ? result.stack.services : [],
    stored: result.ok ? result.stack.stored : undefined,
    messages: result.diagnostics
      .filter(({ path }) => !path.endsWith('.build'))
      .map(({ severity, line, path, message }) => `${severity} ${String(line)} ${path}: ${message}`),
  };
}

const web = (build: string): string => `services: {web: {build: ${build}}}`;
const recipe = (build: string, options?: Partial<StackInput>) => read(web(build), options).builds[0]?.recipe;

const PLAIN = {
  context: '.',
  args: {},
  labels: {},
  extraHosts: [],
  ulimits: [],
  cacheFrom: [],
  noCache: false,
  pull: false,
  contexts: {},
  ssh: [],
  secrets: [],
};

describe('build options', () => {
  test.each<[string, string, object]>([
    ['a directory', './web', { context: './web' }],
    ['a repository', 'https://host/a.git#main:web', { context: 'https://host/a.git#main:web' }],
    ['a Dockerfile of another name', '{dockerfile: Prod}', { dockerfile: 'Prod' }],
    ['an inline Dockerfile', '{dockerfile_inline: "FROM a"}', { dockerfileText: 'FROM a' }],
    ['arguments as a mapping', '{args: {A: 1, B: yes, C: , D: }}', { args: { A: '1', B: 'yes', C: 'see' } }],
    ['arguments as a list', '{args: [A=1=2, C, D]}', { args: { A: '1=2', C: 'see' } }],
    ['a variable', '{args: {A: "${C}"}}', { args: { A: 'see' } }],
    ['labels', '{labels: [a=b, c]}', { labels: { a: 'b', c: '' } }],
    ['a stage', '{target: dev}', { target: 'dev' }],
    ['a network', '{network: host}', { network: 'host' }],
    ['hosts as a list', '{extra_hosts: ["a=1.2.3.4", "b:::1"]}', { extraHosts: ['a:1.2.3.4', 'b:::1'] }],
    ['hosts as a mapping', '{extra_hosts: {a: 1.2.3.4}}', { extraHosts: ['a:1.2.3.4'] }],
    ['no_cache and pull', '{no_cache: true, pull: yes}', { noCache: true, pull: true }],
    ['a platform', '{platforms: [linux/arm64]}', { platform: 'linux/arm64' }],
    ['shm_size', '{shm_size: 64m}', { shmBytes: 64 * 1024 ** 2 }],
    [
      'limits',
      '{ulimits: {nofile: {soft: 1, hard: 2}, nproc: 3}}',
      {
        ulimits: [
          { name: 'nofile', soft: 1, hard: 2 },
          { name: 'nproc', soft: 3, hard: 3 },
        ],
      },
    ],
    ['caches', '{cache_from: [a:1, "type=registry,ref=b:2", "type=gha"]}', { cacheFrom: ['a:1', 'b:2'] }],
  ])('%s', (_name, build, expected) => {
    expect(recipe(build, { variables: { C: 'see' } })).toEqual({ ...PLAIN, ...expected });
  });

  test("the service's platform is the default for the build", () => {
    expect(read('services: {web: {build: ., platform: linux/arm64}}').builds[0]?.recipe.platform).toBe(
      'linux/arm64',
    );
  });

  test('a later file merges into an earlier build, including the short form', () => {
    const text = `${web('./web')}\n---\n${web('{args: [A=1], target: dev}')}\n---\n${web('{args: {A: 2}}')}`;
    expect(recipe('.', { text })).toEqual({ ...PLAIN, context: './web', args: { A: '2' }, target: 'dev' });
  });

  test.each<[string, string, object?]>([
    ['.', 'parts/shop'],
    ['../web', 'parts/web'],
    ['{target: dev}', 'parts/shop'],
    ['https://host/a.git', 'https://host/a.git'],
    ['{additional_contexts: {lib: ../lib}}', 'parts/shop', { lib: 'parts/lib' }],
  ])('paths are relative to the included file: %s', (build, context, contexts = {}) => {
    const files = { 'parts/shop/more.yaml': new TextEncoder().encode(web(build)) };
    expect(recipe('.', { text: 'include: [parts/shop/more.yaml]', files })).toMatchObject({
      context,
      contexts,
    });
  });
});

describe('build contexts, SSH agents and secrets', () => {
  test.each<[string, object]>([
    [
      'additional_contexts: {a: ../lib, b: "docker-image://alpine"}',
      { contexts: { a: '../lib', b: 'docker-image://alpine' } },
    ],
    ['additional_contexts: [a=./b]', { contexts: { a: './b' } }],
    ['ssh: default', { ssh: ['default'] }],
    ['ssh: [default, work=/run/agent]', { ssh: ['default', 'work=/run/agent'] }],
    ['ssh: {work: /run/agent}', { ssh: ['work=/run/agent'] }],
    ['secrets: [npm]', { secrets: [{ id: 'npm', file: './npmrc' }] }],
    ['secrets: [{source: token, target: t}]', { secrets: [{ id: 't', text: 'hush' }] }],
  ])('%s', (keys, expected) => {
    const text = `${web(`{${keys}}`)}\nsecrets: {npm: {file: ./npmrc}, token: {environment: TOKEN}}`;
    const files = { npmrc: new TextEncoder().encode('token') };
    expect(read(text, { variables: { TOKEN: 'hush' }, files }).builds[0]?.recipe).toEqual({
      ...PLAIN,
      ...expected,
    });
  });

  test('an undeclared or unset secret is an error at its position', () => {
    const messages = read(`${web('{secrets: [a, b]}')}\nsecrets: {b: {environment: NOT_SET}}`).messages;
    expect(messages).toEqual(
      expect.arrayContaining([
        expect.stringMatching(/^error 1 services\.web\.build\.secrets\[0\]: web: secret a is not declared;/),
        expect.stringMatching(/^error 1 services\.web\.build\.secrets\[1\]: web: secret b has no value/),
      ]),
    );
  });
});

describe('the list of builds', () => {
  const summarize = (builds: readonly StackBuild[]) =>
    builds.map(({ services, images, tags }) => [services.join(), images.join(), tags.join()]);

  test('has one entry for identical builds, with an image name per service', () => {
    const text = `services:
  web: {build: {context: ., tags: ["shop:new"]}, image: "shop:1"}
  worker: {build: ., command: work}
  other: {build: ./other}
  plain: {image: nginx}
  debug: {build: ./debug, profiles: [debug]}
`;
    expect(summarize(read(text).builds)).toEqual([
      ['web,worker', 'shop:1,shop-worker', 'shop:new'],
      ['other', 'shop-other', ''],
    ]);
    expect(summarize(read(text, { variables: { COMPOSE_PROFILES: 'debug' } }).builds)).toHaveLength(3);
  });

  test('is empty without isBuilding, and build sections are then not validated', () => {
    const text = web('{context: "${NOT_SET:?set it}", colour: red, secrets: [a]}');
    expect(read(text, { isBuilding: false })).toMatchObject({ builds: [], messages: [], services: [{}] });
  });
});

describe('unsupported builds are rejected with a remedy', () => {
  test.each([
    [
      '{additional_contexts: {a: "service:b"}}',
      'additional_contexts',
      "another service's image as a build context \\(a\\)",
    ],
    ['{entitlements: [security.insecure]}', 'entitlements', 'with entitlements'],
    ['{privileged: true}', 'privileged', 'with privileged'],
    ['{platforms: [linux/amd64, linux/arm64]}', 'platforms', 'for multiple platforms'],
    ['{context: "git@host:a", dockerfile_inline: FROM a}', 'dockerfile_inline', 'with a remote context'],
  ])('%s', (build, key, what) => {
    expect(read(web(build)).messages).toEqual([
      expect.stringMatching(
        `^error 1 services\\.web\\.build\\.${key}: web: stack deploy .*${what}; run "docker compose -p shop build web" on this host, then deploy with --no-build$`,
      ),
    ]);
  });

  test.each([
    [web('{contxt: .}'), 'did you mean context'],
    [web('{tags: ["Not a name"]}'), 'is not a valid image name'],
    [
      `services: {a: {build: ., image: "x:1"}, b: {build: ./b, image: "x:1"}}`,
      'b and a build different images',
    ],
    [web('{cache_to: [x]}'), 'warning 1 services.web.build.cache_to: cache_to: has no effect'],
  ])('%s', (text, message) => {
    const result = parseStack({ name: 'shop', text, isBuilding: true });
    expect(
      result.diagnostics
        .map((diagnostic) => `${diagnostic.severity} 1 ${diagnostic.path}: ${diagnostic.message}`)
        .join('\n'),
    ).toContain(message);
  });
});

describe('a built image', () => {
  const text = `services:
  web: {build: {args: {TOKEN: "$TOKEN"}}, image: "shop:$TAG"}
  worker: {image: "shop:$TAG"}
  other: {image: other}
`;
  const images = `other@${DIGEST} shop:1@${DIGEST} nonsense`;
  const run = (variables: Record<string, string>) =>
    read(text, { isBuilding: false, variables }).services.map(({ task }) => task.container.image);

  test('is pinned by digest in all services that name it', () => {
    expect(run({ TAG: '1', STACK_IMAGES: images })).toEqual([
      `shop:1@${DIGEST}`,
      `shop:1@${DIGEST}`,
      'other',
    ]);
    expect(run({ TAG: '2', STACK_IMAGES: images })).toEqual(['shop:2', 'shop:2', 'other']);
  });

  test('is stored with the stack, unlike the variables of the build', () => {
    const variables = { TAG: '1', TOKEN: 'PLANTED', STACK_IMAGES: images };
    const { stored } = read(text, { isBuilding: false, variables });
    expect(stored).toEqual({ source: text, variables: { TAG: '1', STACK_IMAGES: images } });
  });

  test('suppresses the build warning only for its own name', () => {
    const messages = (variables: Record<string, string>) =>
      parseStack({ name: 'shop', text, variables }).diagnostics.map(({ message }) => message);
    expect(messages({ TAG: '1', STACK_IMAGES: images })).toEqual([]);
    expect(messages({ TAG: '2', STACK_IMAGES: images })).toEqual([
      expect.stringMatching(/^build: this deploy builds no images, so nodes pull shop:2 from/),
    ]);
  });
});
