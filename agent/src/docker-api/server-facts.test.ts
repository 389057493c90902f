import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { Harness } from './testing/harness.ts';

/* Checks that system, image and disk usage information has the format of each API version. */

let harness: Harness;

beforeAll(async () => {
  harness = await Harness.start();
});

afterAll(async () => {
  await harness.stop();
});

test('info has the labels of the engine', async () => {
  expect((await harness.call('GET', '/info')).json.Labels).toEqual(['rack=7', 'gpu=']);
});

test('info has the proxies of the engine, without their passwords', async () => {
  const { json } = await harness.call('GET', '/info');
  expect([json.HttpProxy, json.HttpsProxy, json.NoProxy]).toEqual(['', 'http://proxy:3128', 'registry.lan']);
});

test('info and inspect tell of AppArmor', async () => {
  const { SecurityOptions } = (await harness.call('GET', '/info')).json;
  expect(SecurityOptions).toEqual(['name=apparmor', 'name=seccomp,profile=builtin']);
  await harness.call('POST', '/containers/create?name=confined', { body: { Image: 'busybox' } });
  const { AppArmorProfile } = (await harness.call('GET', '/containers/confined/json')).json;
  expect(AppArmorProfile).toBe('skep-default');
});

test('the list of images counts their containers', async () => {
  expect((await harness.call('GET', '/images/json')).json[0].Containers).toBe(0);
});

test('memory statistics hold the counters of the kernel, with the cache', async () => {
  await harness.call('POST', '/containers/create?name=counted', { body: { Image: 'busybox' } });
  await harness.call('POST', '/containers/counted/start');
  const { json } = await harness.call('GET', '/containers/counted/stats?stream=0&one-shot=1');
  expect(json.memory_stats.stats).toEqual({
    cache: 2_097_152,
    inactive_file: 1_048_576,
    total_inactive_file: 1_048_576,
  });
});

describe('inspect of an image', () => {
  const inspect = async (version: string): Promise<{ Config: object; ContainerConfig: object }> =>
    (await harness.call('GET', `/v${version}/images/busybox/json`)).json as {
      Config: object;
      ContainerConfig: object;
    };

  test.each([
    ['1.24', true, true],
    ['1.44', true, true],
    ['1.45', false, true],
    ['1.50', false, false],
  ])('of API %s: Container %s, fields of containers %s', async (version, hasContainer, hasFields) => {
    const image = await inspect(version);
    expect('Container' in image).toBe(hasContainer);
    expect('Hostname' in image.Config && 'AttachStdin' in image.Config).toBe(hasFields);
    expect(image.ContainerConfig).toEqual(image.Config);
  });
});

describe('of another platform', () => {
  const arm = `platform=${encodeURIComponent('{"os":"linux","architecture":"arm64"}')}`;

  test.each([
    ['GET', '/v1.49/images/busybox/json'],
    ['GET', '/v1.48/images/busybox/history'],
    ['GET', '/v1.48/images/busybox/get'],
    ['GET', '/v1.48/images/get?names=busybox'],
    ['POST', '/v1.46/images/busybox/push?tag=latest'],
  ])('%s %s finds no image', async (method, path) => {
    const answer = await harness.call(method, `${path}${path.includes('?') ? '&' : '?'}${arm}`);
    expect([answer.status, answer.json.message]).toEqual([
      404,
      expect.stringContaining('was found but does not provide the specified platform (linux/arm64/v8)'),
    ]);
  });

  test('nothing is removed', async () => {
    const path = `/v1.50/images/busybox?${arm.replace('platform', 'platforms')}`;
    expect((await harness.call('DELETE', path)).status).toBe(404);
    expect((await harness.call('GET', '/images/busybox/json')).status).toBe(200);
  });

  test('clients of the time before the parameter are not disturbed by it', async () => {
    expect((await harness.call('GET', `/v1.47/images/busybox/history?${arm}`)).status).toBe(200);
  });
});

describe('the usage of the disk', () => {
  test('is told by parts, and the others are null', async () => {
    const { json } = await harness.call('GET', '/system/df?type=image&type=volume');
    expect(json).toMatchObject({
      Images: [expect.anything()],
      Volumes: expect.any(Array) as unknown[],
      Containers: null,
      BuildCache: null,
    });
    expect((await harness.call('GET', '/system/df?type=container')).json).toMatchObject({
      LayersSize: 0,
      Images: null,
    });
  });

  test('of a part that does not exist is refused, where the client may ask for parts', async () => {
    const answer = await harness.call('GET', '/system/df?type=foo');
    expect([answer.status, answer.json.message]).toEqual([
      400,
      expect.stringMatching(/^unknown object type: foo/),
    ]);
    expect((await harness.call('GET', '/v1.41/system/df?type=foo')).json.Images).toHaveLength(1);
  });
});
