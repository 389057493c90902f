import { z } from 'zod';

import { PackageDigest, UpgradeOrder, UpgradeReport } from '@skep/model';

/** Package bytes per response. It is small, because the connection also carries the leader's other responses. */
export const PACKAGE_PART_BYTES = 256 * 1024;

/** Reports a node's progress. The response is its next step. */
export const UpgradeReportRequest = z.object({ t: z.literal('report'), report: UpgradeReport });
export const UpgradeReportResponse = z.object({ t: z.literal('order'), order: UpgradeOrder });

export const PackageReadRequest = z.object({
  t: z.literal('read'),
  digest: PackageDigest,
  offset: z.int().nonnegative(),
});
/** `data` is empty at the end of the file. */
export const PackageReadResponse = z.object({ t: z.literal('part'), data: z.instanceof(Uint8Array) });
