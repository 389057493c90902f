import { closeSync, writeFileSync } from 'node:fs';

import type { Logger } from 'pino';

import { mountDetached } from '../../process/detached-mount.ts';
import type { KernelOp } from '../kernel/reconcile.ts';
import { isKernelWireGuardLoaded } from './tunnel-device.ts';

/** Long enough for wireguard-go to decrypt the next packet. */
const GRO_FLUSH_TIMEOUT_NS = 100_000;

/**
 * Lets the new VXLAN devices of encrypted networks wait for further TCP segments and merge them (GRO). wireguard-go
 * delivers one packet at a time, so without the wait nothing is merged, and it must encrypt four times as many
 * acknowledgements. The last segment of a message is not delayed. The kernel's WireGuard merges segments itself.
 */
export function enableReceiveBatching(additions: readonly KernelOp[], logger: Pick<Logger, 'warn'>): void {
  const devices = additions.flatMap(({ object }) =>
    object.kind === 'link' && object.type === 'vxlan' && object.underlayNetns !== undefined
      ? [object.name]
      : [],
  );
  if (devices.length === 0 || isKernelWireGuardLoaded()) {
    return;
  }
  // /sys shows the devices of the namespace that mounted it, which may not be ours.
  const sysfs = mountDetached('sysfs');
  try {
    for (const device of devices) {
      const path = `/proc/self/fd/${String(sysfs)}/class/net/${device}/gro_flush_timeout`;
      writeFileSync(path, String(GRO_FLUSH_TIMEOUT_NS));
    }
  } catch (err) {
    logger.warn({ err, devices }, 'failed to enable receive batching; encrypted networks are slower');
  } finally {
    if (sysfs >= 0) {
      closeSync(sysfs);
    }
  }
}
