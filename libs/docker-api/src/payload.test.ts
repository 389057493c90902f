import { describe, expect, test } from 'vitest';

import { payloadFromDocker, payloadToDocker } from './payload.ts';

describe('secrets and configs', () => {
  test('the response has Data only if data is given, as for a config', () => {
    const meta = { id: 'x', version: 7, createdAtMs: 1000, updatedAtMs: 2000, spec: { name: 'n' } };
    expect(payloadToDocker(meta)).toEqual({
      ID: 'x',
      Version: { Index: 7 },
      CreatedAt: '1970-01-01T00:00:01.000Z',
      UpdatedAt: '1970-01-01T00:00:02.000Z',
      Spec: { Name: 'n', Labels: {} },
    });
    expect(payloadToDocker({ ...meta, data: Uint8Array.of(104, 105) }).Spec.Data).toBe('aGk=');
  });

  test('accepts only the golang template driver', () => {
    expect(() => payloadFromDocker({ Name: 'n', Templating: { Name: 'jinja' } }, 'config')).toThrow(
      /unknown config template driver "jinja"; use golang/,
    );
    const created = payloadFromDocker({ Name: 'n', Data: 'aGk=', Templating: { Name: 'golang' } }, 'config');
    expect(created).toMatchObject({ templating: 'golang' });
    const { data, ...spec } = created;
    const meta = { id: 'x', version: 7, createdAtMs: 1000, updatedAtMs: 2000, spec, data };
    expect(payloadToDocker(meta).Spec.Templating).toEqual({ Name: 'golang' });
  });
});
