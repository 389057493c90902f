import { describe, expect, test } from 'vitest';

import type { ContainerConfig } from '../../api/container-config.ts';
import { checkUserMode } from './userns-mode.ts';

const cases: readonly (readonly [Partial<ContainerConfig>, string])[] = [
  [{ security: { privileged: true } }, 'privileged mode is incompatible with user namespaces.'],
  [
    { network: { mode: 'host' } },
    "cannot share the host's network namespace when user namespaces are enabled",
  ],
  [{ namespaces: { pid: 'host' } }, 'cannot share the host PID namespace when user namespaces are enabled'],
];

describe('with remapping', () => {
  test.each(cases)('rejects %j, except with --userns=host', (config, message) => {
    const result = checkUserMode({ image: 'x', ...config }, true);
    expect(result.ok ? '' : result.error.message).toContain(message);
    const inHost = { image: 'x', ...config, namespaces: { ...config.namespaces, user: 'host' } };
    expect(checkUserMode(inHost, true).ok).toBe(true);
    expect(checkUserMode({ image: 'x', ...config }, false).ok).toBe(true);
  });
});

test('rejects an unknown mode', () => {
  expect(checkUserMode({ image: 'x', namespaces: { user: 'private' } }, false)).toMatchObject({
    ok: false,
    error: { message: 'invalid USER mode: private' },
  });
});
