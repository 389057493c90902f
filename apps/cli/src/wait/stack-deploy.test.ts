import type { ServiceView } from '@skep/contract';
import { expect, test } from 'vitest';

import { asDeployed } from './stack-deploy.ts';

const service = (specVersion: number, state?: string, startedAtMs = 5): ServiceView =>
  ({
    id: 'web',
    specVersion,
    previousSpecVersion: specVersion - 1,
    updateStatus: state && { state, startedAtMs },
  }) as ServiceView;

test.each(['rollback_started', 'rollback_completed', 'rollback_paused'])(
  'a deploy that is already in %s is the failed version',
  (state) => {
    for (const before of [service(1), service(1, 'rollback_completed', 2), service(2, 'updating')]) {
      const target = asDeployed(service(3, state), before);
      expect(target).toMatchObject({ specVersion: 2 });
      expect(target.updateStatus).toBeUndefined();
    }
  },
);

test('an earlier rollback, or a running update, does not change the target', () => {
  const earlier = service(3, 'rollback_completed');
  expect(asDeployed(earlier, earlier)).toBe(earlier);
  const updating = service(4, 'updating', 9);
  expect(asDeployed(updating, earlier)).toBe(updating);
});
