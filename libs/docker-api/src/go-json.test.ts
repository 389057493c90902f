import { describe, expect, test } from 'vitest';
import { z } from 'zod';

import { DockerContainerCreate } from './container-create.ts';
import { readAsGo } from './go-json.ts';
import { DockerServiceSpec } from './service.ts';

describe('readAsGo', () => {
  test('matches field names case-insensitively, at any depth', () => {
    const json = {
      name: 'x',
      MODE: { replicated: { replicas: 2 } },
      tasktemplate: { networks: [{ target: 'n' }] },
    };
    expect(readAsGo(DockerServiceSpec, json)).toEqual({
      Name: 'x',
      Mode: { Replicated: { Replicas: 2 } },
      TaskTemplate: { Networks: [{ Target: 'n' }] },
    });
  });

  test('prefers the exact field name', () => {
    expect(readAsGo(DockerServiceSpec, { name: 'other', Name: 'exact' })).toEqual({ Name: 'exact' });
  });

  test('preserves map keys and null map values', () => {
    const json = {
      Labels: { Name: 'a', image: 'b' },
      HostConfig: { PortBindings: { '80/tcp': null } },
      NetworkingConfig: { EndpointsConfig: { Front: null, back: { aliases: ['x'] } } },
    };
    expect(readAsGo(DockerContainerCreate, json)).toEqual({
      ...json,
      NetworkingConfig: { EndpointsConfig: { Front: null, back: { Aliases: ['x'] } } },
    });
  });

  test('drops null properties and keeps unknown ones', () => {
    expect(readAsGo(z.object({ A: z.string().optional() }), { a: null, other: { b: null, c: 1 } })).toEqual({
      other: { c: 1 },
    });
    expect(readAsGo(undefined, [1, { a: null }])).toEqual([1, {}]);
  });

  test('treats __proto__ as an ordinary key', () => {
    const value = readAsGo(DockerServiceSpec, JSON.parse('{"__proto__":{"polluted":true},"Name":"x"}'));
    expect(({} as { polluted?: boolean }).polluted).toBeUndefined();
    expect(Object.getPrototypeOf(value)).toBe(Object.prototype);
  });
});
