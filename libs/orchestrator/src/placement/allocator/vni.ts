import { fail, ok, type Result } from '@skep/kernel';
import { VXLAN_OPTION } from '@skep/model';
import type { ReadTx } from '@skep/store';

/** The first VXLAN network identifier (VNI) to allocate. Lower ones are left to the operator, as in Swarm. */
export const VNI_FIRST = 4097;
const VNI_LAST = 0xff_ff_ff;

/** Returns the VNI that the driver options request, or else the lowest free one. */
export function chooseVni(
  tx: ReadTx,
  driverOpts: Readonly<Record<string, string>> | undefined,
): Result<number> {
  const requested = driverOpts?.[VXLAN_OPTION];
  if (requested !== undefined) {
    const vni = Number(requested.split(',')[0]);
    if (!Number.isSafeInteger(vni) || vni < 1 || vni > VNI_LAST) {
      return fail('invalid_argument', `invalid vxlan id value "${requested}" passed`);
    }
    const owner = tx.ownerOfVni(vni);
    return owner === undefined
      ? ok(vni)
      : fail('failed_precondition', `VXLAN ID ${String(vni)} is in use by network ${owner.id}`);
  }
  for (let vni = VNI_FIRST; vni <= VNI_LAST; vni += 1) {
    if (tx.ownerOfVni(vni) === undefined) {
      return ok(vni);
    }
  }
  return fail('resource_exhausted', 'no VXLAN ID is available');
}
