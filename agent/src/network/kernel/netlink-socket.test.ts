import { expect, onTestFinished, test } from 'vitest';

import { NetlinkSocket } from './netlink-socket.ts';

test('an empty batch succeeds, as when all of its devices have been deleted', async () => {
  const socket = new NetlinkSocket('routes');
  onTestFinished(() => socket.close());
  await expect(socket.request([])).resolves.toBeUndefined();
});
