import { expect, test } from 'vitest';

import { parseCompose } from '../stacks/parse-compose.ts';
import { planGitBuild, type GitBuildPlan } from './build-plan.ts';

function planOf(build: string): GitBuildPlan {
  const source = `services: { web: { build: ${build} } }
secrets: { token: { environment: TOKEN }, key: { file: ../key }, host: { file: /etc/key } }`;
  const files = { '../key': '', '/etc/key': '' };
  const { stack, errors } = parseCompose(
    { name: 'shop', source, variables: { TOKEN: 'x' }, files, isBuilding: true },
    new Map(),
  );
  expect(errors).toEqual([]);
  return planGitBuild(stack!.builds[0]!, 'deploy');
}

test('resolves paths from the directory of the Compose file', () => {
  const contexts = '{ docs: ../docs, base: "docker-image://alpine" }';
  expect(
    planOf(
      `{ context: ../web, dockerfile: ci/web, additional_contexts: ${contexts}, secrets: [token, key] }`,
    ),
  ).toMatchObject({
    directory: 'web',
    dockerfilePath: undefined,
    contexts: [{ name: 'docs', directory: 'docs' }],
    secrets: [{ id: 'key', path: 'key' }],
    options: {
      tags: ['shop-web'],
      dockerfile: 'ci/web',
      contexts: [{ name: 'base' }],
      secrets: { token: 'eA==' },
    },
  });
  expect(planOf('..')).toMatchObject({ directory: '' });
  expect(planOf('{ dockerfile: ../Dockerfile }')).toMatchObject({
    directory: 'deploy',
    dockerfilePath: 'Dockerfile',
  });
});

test.each([
  ['../..', 'build.context: ../.. is outside the repository'],
  ['/srv', 'build.context: /srv is outside'],
  ['{ dockerfile: /etc/Dockerfile }', 'build.dockerfile: /etc/Dockerfile is outside'],
  ['{ additional_contexts: { home: "~/files" } }', 'build.additional_contexts: ~/files is outside'],
  ['{ secrets: [host] }', 'build.secrets: /etc/key is outside'],
  ['{ ssh: [default] }', 'build.ssh: Git sync has no SSH agent'],
])('rejects %s', (build, message) => {
  expect(() => planOf(build)).toThrow(message);
});
