import { fail, ok, type Result } from '@skep/kernel';

/** A range of user or group IDs and its start on the host (user_namespaces(7)). */
export interface IdRange {
  readonly containerId: number;
  readonly hostId: number;
  readonly size: number;
}

/** The UID and GID mappings of a user namespace. */
export interface IdMap {
  readonly uids: readonly IdRange[];
  readonly gids: readonly IdRange[];
}

/** The ID that the kernel shows for an unmapped ID (`nobody`). */
export const OVERFLOW_ID = 65_534;

/** Maps a container ID to the host. Returns undefined if it is unmapped. */
export function toHostId(ranges: readonly IdRange[], id: number): number | undefined {
  const range = ranges.find(({ containerId, size }) => id >= containerId && id < containerId + size);
  return range && range.hostId + (id - range.containerId);
}

/** Maps a host ID to the container. Returns {@link OVERFLOW_ID} if it is unmapped. */
export function toContainerId(ranges: readonly IdRange[], id: number): number {
  const range = ranges.find(({ hostId, size }) => id >= hostId && id < hostId + size);
  return range === undefined ? OVERFLOW_ID : range.containerId + (id - range.hostId);
}

/** Maps a container's file owner to the host. Fails with Docker's message for an unmapped ID. */
export function toHostOwner(
  map: IdMap,
  owner: { readonly uid: number; readonly gid: number },
): Result<{ readonly uid: number; readonly gid: number }> {
  const uid = toHostId(map.uids, owner.uid);
  const gid = toHostId(map.gids, owner.gid);
  if (uid === undefined || gid === undefined) {
    const id = uid === undefined ? owner.uid : owner.gid;
    return fail('invalid_argument', `Container ID ${String(id)} cannot be mapped to a host ID`);
  }
  return ok({ uid, gid });
}

/** Maps a host file owner to the container. */
export function toContainerOwner(
  map: IdMap,
  owner: { readonly uid: number; readonly gid: number },
): { readonly uid: number; readonly gid: number } {
  return { uid: toContainerId(map.uids, owner.uid), gid: toContainerId(map.gids, owner.gid) };
}
