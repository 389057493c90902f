import { expect, test } from 'vitest';

import { FILES, REBOOT_MARKER, TARGET, recipeDigest } from './image-recipe.ts';

test('the guest powers off whether its tests pass or fail', () => {
  const service = FILES['etc/systemd/system/skep-guest.service'];
  // ExecStopPost also runs after a failure.
  expect(service).toContain(
    `ExecStopPost=/bin/sh -c '[ -e ${REBOOT_MARKER} ] || systemctl --force poweroff'`,
  );
  expect(FILES[`etc/systemd/system/${TARGET}`]).toContain('skep-guest.service');
  expect(recipeDigest()).toMatch(/^[0-9a-f]{16}$/);
});
