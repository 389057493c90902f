import { expect, test, vi } from 'vitest';

import type { NodeDescription } from '@skep/model';

import { ipv6Reporter } from './ipv6-reporter.ts';

test('sends the description after a change of IPv6 until a session accepts it', async () => {
  let hasIpv6 = true;
  const send = vi.fn<() => boolean>().mockReturnValueOnce(false).mockReturnValue(true);
  const report = ipv6Reporter(
    () => Promise.resolve({} as NodeDescription),
    send,
    () => hasIpv6,
  );
  await report();
  expect(send).not.toHaveBeenCalled();
  hasIpv6 = false;
  await report();
  await report();
  await report();
  expect(send).toHaveBeenCalledTimes(2);
});
