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

test('info includes the engine labels', async () => {
  expect((await harness.call('GET', '/info')).json.Labels).toEqual(['rack=7', 'gpu=']);
});

test('info includes the proxies without their passwords', async () => {
  const { json } = await harness.call('GET', '/info');
  expect([json.HttpProxy, json.HttpsProxy, json.NoProxy]).toEqual(['', 'http://proxy:3128', 'registry.lan']);
});

test('info and inspect report AppArmor', async () => {
  const { SecurityOptions } = (await harness.call('GET', '/info')).json;
  expect(SecurityOptions).toEqual(['name=apparmor', 'name=seccomp,profile=builtin']);
  await harness.call('POST', '/containers/create?name=confined', { body: { Image: 'busybox' } });
  const { AppArmorProfile } = (await harness.call('GET', '/containers/confined/json')).json;
  expect(AppArmorProfile).toBe('skep-default');
});

test('the image list includes container counts', async () => {
  expect((await harness.call('GET', '/images/json')).json[0].Containers).toBe(0);
});

test('memory stats include the kernel counters and the page cache', async () => {
  await harness.call('POST', '/containers/create?name=counted', { body: { Image: 'busybox' } });
  await harness.call('POST', '/containers/counted/start');
  const { json } = await harness.call('GET', '/containers/counted/stats?stream=0&one-shot=1');
  expect(json.memory_stats.stats).toEqual({
    cache: 2_097_152,
    inactive_file: 1_048_576,
    total_inactive_file: 1_048_576,
  });
});

describe('image inspect', () => {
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
  ])('API %s: has Container: %s, has container fields: %s', async (version, hasContainer, hasFields) => {
    const image = await inspect(version);
    expect('Container' in image).toBe(hasContainer);
    expect('Hostname' in image.Config && 'AttachStdin' in image.Config).toBe(hasFields);
    expect(image.ContainerConfig).toEqual(image.Config);
  });
});

describe('with a platform that the image lacks', () => {
  const arm = `platform=${encodeURIComponent('{"os":"linux","architecture":"arm64"}')}`;

  test.each([
    ['GET', '/v1.49/images/busybox/json'],
    ['GET', '/v1.48/images/busybox/history'],
    ['GET', '/v1.48/images/busybox/get'],
    ['GET', '/v1.48/images/get?names=busybox'],
    ['POST', '/v1.46/images/busybox/push?tag=latest'],
  ])('%s %s returns 404', async (method, path) => {
    const response = await harness.call(method, `${path}${path.includes('?') ? '&' : '?'}${arm}`);
    expect([response.status, response.json.message]).toEqual([
      404,
      expect.stringContaining('was found but does not provide the specified platform (linux/arm64/v8)'),
    ]);
  });

  test('DELETE removes nothing', async () => {
    const path = `/v1.50/images/busybox?${arm.replace('platform', 'platforms')}`;
    expect((await harness.call('DELETE', path)).status).toBe(404);
    expect((await harness.call('GET', '/images/busybox/json')).status).toBe(200);
  });

  test('older API versions ignore the parameter', async () => {
    expect((await harness.call('GET', `/v1.47/images/busybox/history?${arm}`)).status).toBe(200);
  });
});

describe('disk usage', () => {
  test('returns the requested types, and null for the others', async () => {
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

  test('rejects an unknown type in API versions that support the parameter', async () => {
    const response = await harness.call('GET', '/system/df?type=foo');
    expect([response.status, response.json.message]).toEqual([
      400,
      expect.stringMatching(/^unknown object type: foo/),
    ]);
    expect((await harness.call('GET', '/v1.41/system/df?type=foo')).json.Images).toHaveLength(1);
  });
});
