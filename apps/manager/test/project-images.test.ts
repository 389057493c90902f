import { afterAll, beforeAll, expect, test } from 'vitest';

import type { ContainerSpec } from '@skep/model';

import { ProjectFixture } from './project-fixture.ts';

const fixture = new ProjectFixture();
const digest = (char: string): string => `sha256:${char.repeat(64)}`;
const imageOf = (service: string): string => fixture.service(service).spec.task.container.image;

function report(images: Readonly<Record<string, readonly string[]>>): void {
  fixture.cluster.first.imageIndex.record('one', {
    t: 'images',
    images: Object.entries(images).map(([char, names]) => ({
      id: `sha256:abcdef${char.repeat(58)}`,
      manifest: digest(char),
      names: names.map((name) => `docker.io/${name.includes('/') ? '' : 'library/'}${name}`),
      ...{ digests: [], platform: 'linux/amd64', sizeBytes: 1 },
    })),
  });
}

async function create(project: string, name: string, container: ContainerSpec): Promise<ContainerSpec> {
  const body = { name, task: { container }, mode: { type: 'replicated', replicas: 1 } } as const;
  return (await fixture.root(project).call('createService', { body })).item.spec.task.container;
}

const deploy = (project: string, stack: string, source: string, variables = {}): Promise<unknown> =>
  fixture.root(project).call('deployStack', { params: { stack }, body: { source, variables } });

beforeAll(() => fixture.start(['staging', 'production']));
afterAll(() => fixture.stop());

test.each([
  ['shop:1', 'shop:1'],
  ['registry.test:5000/acme/shop:1', 'registry-test-5000/acme/shop:1'],
])('a stack that builds %s has a separate image in each project', async (name, short) => {
  const source = `services: {web: {build: ., image: "${name}"}, worker: {image: "${name}"}}`;
  for (const [project, char] of [
    ['staging', '1'],
    ['production', '2'],
  ] as const) {
    await deploy(project, 'shop', source, { STACK_IMAGES: `${name}@${digest(char)}` });
    const expected = `${project}--${short}@${digest(char)}`;
    expect([imageOf(`${project}--shop_web`), imageOf(`${project}--shop_worker`)]).toEqual([
      expected,
      expected,
    ]);
  }
});

test("a short name selects the project's own image, and is unchanged in other projects", async () => {
  report({ 3: ['staging--app:1', 'staging--registry-test/app:1'] });
  const own = `staging--app:1@${digest('3')}`;
  const container = { image: 'app:1', imageMounts: [{ image: 'app:1', target: '/app' }] };
  expect(await create('staging', 'own', container)).toMatchObject({
    image: own,
    imageMounts: [{ image: 'staging--app:1' }],
  });
  expect(await create('production', 'own', container)).toMatchObject(container);
  expect(await create('staging', 'pushed', { image: 'registry.test/app:1' })).toMatchObject({
    image: 'registry.test/app:1',
  });
  await deploy('staging', 'app', 'services: {web: {image: "app:1"}}');
  expect(imageOf('staging--app_web')).toBe(own);

  // The node that has the tag is gone.
  report({ 3: [] });
  await deploy('staging', 'app', 'services: {web: {image: "app:1"}}');
  expect(imageOf('staging--app_web')).toBe(own);
});

test.each(['production', 'default'])('%s cannot use an image of staging by digest or ID', async (project) => {
  report({ 4: ['staging--private:1'], 5: [] });
  await create('staging', `older-${project}`, { image: `staging--private:1@${digest('5')}` });
  for (const image of [`x@${digest('4')}`, `x@${digest('5')}`, 'abcdef444444', 'sha256:abcdef444444']) {
    await expect(create(project, 'thief', { image }), image).rejects.toThrow('belongs to another project');
    await expect(
      create(project, 'thief', { image: 'nginx', imageMounts: [{ image, target: '/x' }] }),
    ).rejects.toThrow('belongs to another project');
    await expect(deploy(project, 'thief', `services: {a: {image: "${image}"}}`)).rejects.toThrow(
      'belongs to another project',
    );
  }
  await expect(create(project, 'thief', { image: 'sha256:ab' })).rejects.toThrow('at least 12 digits');
  // A node would take this name for the start of an ID.
  expect(await create(project, 'short', { image: 'ab' })).toMatchObject({ image: 'ab:latest' });
});

test('an old build stays private after it has lost its tags and services', async () => {
  const image = {
    id: digest('6'),
    manifest: digest('7'),
    names: [],
    digests: [],
    platform: '',
    sizeBytes: 1,
  };
  const formerRepositories = ['docker.io/library/staging--old'];
  fixture.cluster.first.imageIndex.record('one', { t: 'images', images: [{ ...image, formerRepositories }] });
  for (const project of ['production', 'default']) {
    for (const each of [`x@${digest('7')}`, '6'.repeat(12)]) {
      await expect(create(project, 'old', { image: each })).rejects.toThrow('belongs to another project');
    }
  }
  await create('staging', 'old', { image: `staging--old:1@${digest('7')}` });
});

test('an image name does not reveal to a member whether a project exists', async () => {
  for (const image of ['staging--app:1', 'absent--app:1']) {
    await expect(create('production', 'probe', { image })).rejects.toThrow('is outside project production');
  }
});
