import fc from 'fast-check';
import { describe, expect, test } from 'vitest';

import { ServiceSpec } from '@skep/model';

import { parseBody } from './body.ts';
import { DockerContainerCreate } from './container-create.ts';
import { parseExactJson, writeExactJson } from './exact-json.ts';
import { DockerServiceSpec, serviceSpecFromDocker, serviceSpecToDocker } from './service.ts';

/** Round-trips a service from the client's JSON through the stored model. */
function throughModel(text: string): string {
  const spec = serviceSpecFromDocker(parseBody(DockerServiceSpec, parseExactJson(text)));
  const stored = ServiceSpec.parse(JSON.parse(JSON.stringify(spec)));
  return writeExactJson(serviceSpecToDocker(stored));
}

describe('64-bit integers', () => {
  test('any ForceUpdate counter round-trips exactly', () => {
    fc.assert(
      fc.property(fc.bigInt({ min: 0n, max: 2n ** 64n - 1n }), (count) => {
        const body = `{"Name":"x","TaskTemplate":{"ContainerSpec":{"Image":"i"},"ForceUpdate":${String(count)}}}`;
        expect(throughModel(body)).toContain(`"ForceUpdate":${String(count)},`);
      }),
    );
  });

  test.each([
    ['"StopGracePeriod"', 'ContainerSpec', '31536000000000000'],
    ['"StopGracePeriod"', 'ContainerSpec', '9223372036854775807'],
    ['"Delay"', 'RestartPolicy', '63072000000000000'],
    ['"MaxAttempts"', 'RestartPolicy', '18446744073709551615'],
  ])('%s of %s may be %s', (field, part, digits) => {
    const parts = { ContainerSpec: { Image: 'i' }, RestartPolicy: {}, [part]: { Image: 'i', Here: 1 } };
    const body = JSON.stringify({ Name: 'x', TaskTemplate: parts }).replace('"Here":1', `${field}:${digits}`);
    expect(throughModel(body)).toContain(`${field}:${digits}`);
  });

  test("the kernel's largest memory limit round-trips", () => {
    const text = '{"Image":"i","HostConfig":{"Memory":9223372036854771712}}';
    expect(writeExactJson(parseBody(DockerContainerCreate, parseExactJson(text)))).toBe(text);
  });

  test("rejects a number that overflows Go's integers", () => {
    const text = '{"HostConfig":{"Memory":99999999999999999999}}';
    expect(() => parseBody(DockerContainerCreate, parseExactJson(text))).toThrow('HostConfig.Memory');
  });

  test('leaves long digit sequences in strings unchanged', () => {
    const text = '{"a":"x:12345678901234567890","b":[1.5,12345678901234567]}';
    expect(writeExactJson(parseExactJson(text))).toBe(text);
  });
});
