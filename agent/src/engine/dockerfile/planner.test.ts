import { isSwarmError } from '@skep/kernel';
import { EMPTY_IMAGE_CONFIG } from '@skep/oci';
import fc from 'fast-check';
import { expect, test } from 'vitest';

import { contextPaths, type BuildPlan } from './build-plan.ts';
import { parseDockerfile } from './parse-dockerfile.ts';
import { planBuild } from './planner.ts';

async function plan(text: string, resolved: string[] = []): Promise<BuildPlan> {
  return planBuild(parseDockerfile(text), {
    target: '',
    buildArgs: new Map(),
    contexts: new Map([['extra', undefined]]),
    allowsHostNetwork: false,
    hostPlatform: { os: 'linux', architecture: 'amd64' },
    platform: undefined,
    resolveImage: (id, platform) => {
      resolved.push(`${id} ${platform?.architecture ?? 'any'}`);
      const onBuild = id === 'triggers' ? ['COPY package.json /'] : [];
      return Promise.resolve({ id, config: { ...EMPTY_IMAGE_CONFIG, env: ['APP=src'], onBuild } });
    },
  });
}

test.each([
  ['FROM a\nRUN true', []],
  ['FROM a\nCOPY a b*.txt /to/\nADD ["./c d/", "/c"]', ['/a', '/b*.txt', '/c d']],
  ['FROM a\nCOPY --parents a/./b a/./c/**/d /to/', ['/a/b', '/a/c/']],
  ['FROM a\nCOPY --from=extra x /\nADD https://x.example/f /\nCOPY <<E /\nE', []],
  ['FROM a\nCOPY $APP /', ['/src']],
  ['FROM a\nRUN --mount=source=go.mod,target=/m true', ['/go.mod']],
  ['FROM a\nCOPY unused /\nFROM a\nCOPY used /', ['/used']],
  ['FROM triggers', ['/package.json']],
])('%j reads only %j from the context', async (text, paths) => {
  expect(contextPaths(await plan(text), '')).toEqual(paths);
});

test('only the images of needed stages are resolved, each for its platform', async () => {
  const resolved: string[] = [];
  await plan('FROM unused\nFROM --platform=arm64 a AS b\nFROM c\nCOPY --from=b / /', resolved);
  expect(resolved).toEqual(['c any', 'a arm64']);
});

test.each([
  ['RUN cat << E\ntext\nE', 'cat << E\ntext\nE'],
  ['RUN << E\ntext\nE', 'text\n'],
  ['RUN echo $((1 << 2))', 'echo $((1 << 2))'],
])('a blank after << in %j', async (line, command) => {
  const [step] = (await plan(`FROM a\n${line}`)).target.steps;
  expect(step?.operation).toMatchObject({ args: ['/bin/sh', '-c', command] });
});

test('credentials in a URL reach neither the history nor the progress', async () => {
  const [step] = (await plan('FROM a\nADD https://me:hush@x.example/f /')).target.steps;
  expect(step).toMatchObject({
    title: 'ADD https://xxxxx@x.example/f /',
    createdBy: 'ADD https://xxxxx@x.example/f / # buildkit',
  });
});

test('a variable that doubles on each line is stopped', async () => {
  await expect(plan(`FROM a\n${'ENV APP=$APP$APP\n'.repeat(60)}`)).rejects.toThrow(/MiB/);
});

test('any text gives a plan or an error about the Dockerfile', async () => {
  const keyword = fc.constantFrom(
    ...'FROM RUN COPY ADD ENV ARG EXPOSE ONBUILD HEALTHCHECK VOLUME E'.split(' '),
  );
  const pieces = '| | |a|0|=|$|${|}|"|\'|\\|[|]|,|/|*|<<E|--from=|--mount=|--chmod=|__proto__|AS|CMD|http://';
  const line = fc.tuple(keyword, fc.string({ unit: fc.constantFrom(...pieces.split('|')) }));
  await fc.assert(
    fc.asyncProperty(fc.array(line, { maxLength: 3 }), async (lines) => {
      const text = ['FROM a', ...lines.map((words) => words.join(' '))].join('\n');
      return plan(text).then(
        () => true,
        (error: unknown) => isSwarmError(error, 'invalid_argument'),
      );
    }),
    { numRuns: 1000 },
  );
});
