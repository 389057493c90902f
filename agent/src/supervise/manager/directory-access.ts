import { statSync, type Stats } from 'node:fs';
import { dirname } from 'node:path';

export type DirectoryPermissions = Pick<Stats, 'uid' | 'gid' | 'mode'>;
type UserIds = Pick<Stats, 'uid' | 'gid'>;

/** Returns the first directory along `path` that `user` cannot traverse, if any. */
export function findInaccessibleDirectory(
  path: string,
  user: UserIds,
  statDirectory: (folder: string) => DirectoryPermissions | undefined = readPermissions,
): string | undefined {
  const ancestor =
    dirname(path) === path ? undefined : findInaccessibleDirectory(dirname(path), user, statDirectory);
  const permissions = statDirectory(path);
  return ancestor ?? (permissions === undefined || canTraverse(permissions, user) ? undefined : path);
}

function canTraverse({ uid, gid, mode }: DirectoryPermissions, user: UserIds): boolean {
  const bit = user.uid === uid ? 0o100 : user.gid === gid ? 0o010 : 0o001;
  return (mode & bit) !== 0;
}

function readPermissions(folder: string): DirectoryPermissions | undefined {
  return statSync(folder, { throwIfNoEntry: false });
}
