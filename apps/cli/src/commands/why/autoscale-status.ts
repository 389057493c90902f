import type { Client } from '@skep/contract';
import { isSwarmError } from '@skep/kernel';
import { hasAutoscaleLabels, type AutoscaleStatus, type Service } from '@skep/model';

/** Returns undefined without autoscaling, and if the manager is too old or has no leader. The diagnosis reports the latter. */
export async function autoscaleStatusOf(
  client: Client,
  { id, spec }: Service,
): Promise<AutoscaleStatus | undefined> {
  try {
    return hasAutoscaleLabels(spec)
      ? await client.call('getAutoscaler', { params: { service: id } })
      : undefined;
  } catch (error) {
    if (!isSwarmError(error)) {
      throw error;
    }
    return undefined;
  }
}
