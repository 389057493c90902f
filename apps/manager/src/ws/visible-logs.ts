import { findRetainedLogs, type ControlPlane, type RetainedLogsResult } from '@skep/controlplane';
import { canSeeOwner, isFiltered } from '@skep/store';

type Query = Parameters<typeof findRetainedLogs>[1];

/** The leader does not know the reader, so a filtered search requests this many tasks before it applies its limit. */
const FILTERED_LIMIT = 1000;

/** Searches the retained logs of the services that the current request may see. */
export async function findVisibleLogs(
  ports: Pick<ControlPlane, 'view' | 'openStream'>,
  query: Query,
): Promise<RetainedLogsResult> {
  if (!ports.view(isFiltered)) {
    return findRetainedLogs(ports, query);
  }
  const { filter } = query;
  const found = await findRetainedLogs(ports, {
    ...query,
    filter: { ...filter, limit: Math.max(filter.limit, FILTERED_LIMIT) },
  });
  const tasks = ports.view((tx) =>
    found.tasks.filter(({ service: name, stack }) => canSeeOwner(tx, { kind: 'service', name, stack })),
  );
  return { ...found, tasks: tasks.slice(0, filter.limit), total: tasks.length };
}
