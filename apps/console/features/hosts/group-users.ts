import type { HostUserView } from '@skep/contract';

type User = HostUserView & { readonly nodeId: string };

/** All containers of one service, or one standalone container. */
export interface UserGroup {
  readonly key: string;
  readonly name: string;
  readonly service: string | undefined;
  readonly taskId: string | undefined;
  readonly containerId: string;
  readonly nodeId: string;
  readonly isRunning: boolean;
  readonly count: number;
}

/** Groups containers by service. Running groups come first, then groups sort by name. */
export function groupUsers(users: readonly User[]): readonly UserGroup[] {
  const byService = Map.groupBy(users, (user) => user.serviceId ?? user.containerId);
  return [...byService]
    .flatMap(([key, group]) => {
      const [first] = group;
      if (first === undefined) {
        return [];
      }
      const { serviceName: service, taskId, containerId, nodeId, name } = first;
      const isRunning = group.some((user) => user.isRunning);
      const count = group.length;
      return [{ key, name: service ?? name, service, taskId, containerId, nodeId, isRunning, count }];
    })
    .toSorted((a, b) => Number(b.isRunning) - Number(a.isRunning) || (a.name < b.name ? -1 : 1));
}
