import type { ServiceView } from '@skep/contract';

import type { Connection } from '../connection/connection.ts';
import type { ServiceTarget } from './convergence.ts';
import { waitForConvergence, type WaitFlags } from './flags.ts';

/** Runs a deploy, whose response does not have the services, and waits for them to converge. */
export async function deployAndWait(
  connection: Connection,
  { stack, flags }: { readonly stack: string; readonly flags: WaitFlags },
  deploy: () => Promise<void>,
): Promise<void> {
  const list = async (): Promise<readonly ServiceView[]> =>
    flags.detach === true ? [] : (await connection.client.call('listServices', { query: { stack } })).items;
  // For an invalid name or an unavailable manager, the deploy has the more specific error.
  const before = new Map((await list().catch(() => [])).map((service) => [service.id, service]));
  await deploy();
  const targets = (await list()).map((service) => asDeployed(service, before.get(service.id)));
  await waitForConvergence(connection, targets, flags);
}

const rollbackStartOf = ({ updateStatus }: ServiceTarget): number | undefined =>
  updateStatus?.state.startsWith('rollback') === true ? updateStatus.startedAtMs : undefined;

/** A task can fail and start a rollback before the services are listed. The restored version is not what was deployed. */
export function asDeployed(service: ServiceView, before: ServiceTarget | undefined): ServiceTarget {
  const startedAtMs = rollbackStartOf(service);
  if (startedAtMs === undefined || before === undefined || startedAtMs === rollbackStartOf(before)) {
    return service;
  }
  const { updateStatus: _status, previousSpecVersion = before.specVersion, ...rest } = service;
  return { ...rest, specVersion: previousSpecVersion };
}
