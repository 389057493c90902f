import { statSync } from 'node:fs';
import { dirname } from 'node:path';

export interface FolderRights {
  readonly uid: number;
  readonly gid: number;
  readonly mode: number;
}

export interface FolderUser {
  readonly uid: number;
  readonly gid: number;
}

/** Returns the first directory along `path` that `user` cannot traverse, if any. */
export function closedFolder(
  path: string,
  user: FolderUser,
  rightsOf: (folder: string) => FolderRights | undefined = readRights,
): string | undefined {
  const above = dirname(path) === path ? undefined : closedFolder(dirname(path), user, rightsOf);
  const rights = rightsOf(path);
  return above ?? (rights === undefined || mayEnter(rights, user) ? undefined : path);
}

function mayEnter({ uid, gid, mode }: FolderRights, user: FolderUser): boolean {
  const bit = user.uid === uid ? 0o100 : user.gid === gid ? 0o010 : 0o001;
  return (mode & bit) !== 0;
}

function readRights(folder: string): FolderRights | undefined {
  return statSync(folder, { throwIfNoEntry: false });
}
