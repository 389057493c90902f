import { fail, ok, type Result } from '@skep/kernel';
import type { IdMap, IdRange } from '@skep/oci';

/** The user for `--userns-remap default`. It has Docker's name, so that a host's existing entries apply. */
export const DEFAULT_REMAP_USER = 'dockremap';

/** Images have files that belong to ID 65534, so a smaller mapping is not enough. */
export const IDS_MIN = 65_536;
const RANGES_MAX = 32;
const ID_MAX = 0xffff_fffe;
/** The first subordinate ID that useradd(8) allocates. */
const FIRST_SUBORDINATE_ID = 100_000;

/** The content of the host's account files. */
export interface AccountFiles {
  readonly passwd: string;
  readonly group: string;
  readonly subuid: string;
  readonly subgid: string;
}

interface Account {
  readonly name: string;
  readonly id: number;
}

/**
 * Resolves `--userns-remap` (`default`, `user`, `user:group`, `uid` or `uid:gid`) to an ID mapping. As in Docker, the
 * user's ranges in /etc/subuid and the group's (or user's) in /etc/subgid are mapped consecutively from ID 0, in file
 * order. Errors name the flag, the cause and the remedy.
 */
export function resolveIdMap(text: string, files: AccountFiles): Result<IdMap> {
  const [userText = '', groupText, ...rest] = (text === 'default' ? DEFAULT_REMAP_USER : text).split(':');
  if (userText === '' || groupText === '' || rest.length > 0) {
    return invalid(text, 'must be default, user[:group] or uid[:gid]');
  }
  const user = findAccount(files.passwd, userText);
  if (user === undefined) {
    return invalid(
      text,
      `user ${userText} not found in /etc/passwd: create it (useradd --system ${userText}) or specify another user`,
    );
  }
  const group = groupText === undefined ? undefined : findAccount(files.group, groupText);
  if (groupText !== undefined && group === undefined) {
    return invalid(
      text,
      `group ${groupText} not found in /etc/group: create it (groupadd --system ${groupText}) or specify another group`,
    );
  }
  const uids = rangesOf(files.subuid, [user]);
  const gids = rangesOf(files.subgid, group === undefined ? [user] : [group, user]);
  const uidError = checkRanges(uids, { file: '/etc/subuid', owner: user.name });
  const gidError = checkRanges(gids, { file: '/etc/subgid', owner: (group ?? user).name });
  const error = uidError ?? gidError;
  return error === undefined ? ok({ uids, gids }) : invalid(text, error);
}

/** Returns the first range after all entries of /etc/subuid and /etc/subgid, for the `default` user. */
export function nextFreeRange(files: Pick<AccountFiles, 'subuid' | 'subgid'>): {
  readonly first: number;
  readonly last: number;
} {
  const ends = [files.subuid, files.subgid]
    .flatMap(linesOf)
    .map(([, start, count]) => Number(start) + Number(count));
  const first = Math.max(FIRST_SUBORDINATE_ID, ...ends.filter((end) => Number.isSafeInteger(end)));
  return { first, last: first + IDS_MIN - 1 };
}

function invalid(text: string, reason: string): Result<never> {
  return fail('invalid_argument', `--userns-remap ${JSON.stringify(text.slice(0, 100))}: ${reason}`);
}

function linesOf(file: string): string[][] {
  return file
    .split('\n')
    .filter((line) => line !== '' && !line.startsWith('#'))
    .map((line) => line.split(':'));
}

/** Finds an entry of /etc/passwd or /etc/group by name or ID. */
function findAccount(file: string, nameOrId: string): Account | undefined {
  const line =
    linesOf(file).find(([name]) => name === nameOrId) ??
    (/^\d+$/.test(nameOrId) ? linesOf(file).find(([, , id]) => id === nameOrId) : undefined);
  const [name, , id] = line ?? [];
  return name === undefined || id === undefined ? undefined : { name, id: Number(id) };
}

/** The ranges of the first owner that has any. */
function rangesOf(file: string, owners: readonly Account[]): readonly IdRange[] {
  const lines = linesOf(file);
  for (const { name, id } of owners) {
    const matching = lines.filter(([owner]) => owner === name || owner === String(id));
    if (matching.length > 0) {
      return matching.reduce<IdRange[]>((ranges, [, start, count]) => {
        const containerId = ranges.reduce((sum, { size }) => sum + size, 0);
        return [...ranges, { containerId, hostId: Number(start), size: Number(count) }];
      }, []);
    }
  }
  return [];
}

function checkRanges(
  ranges: readonly IdRange[],
  { file, owner }: { readonly file: string; readonly owner: string },
): string | undefined {
  const remedy = `add a line such as ${owner}:${String(FIRST_SUBORDINATE_ID)}:${String(IDS_MIN)}`;
  if (ranges.length === 0) {
    return `${file} has no subordinate IDs for ${owner}: ${remedy}`;
  }
  if (ranges.length > RANGES_MAX) {
    return `${file} has more than ${String(RANGES_MAX)} ranges for ${owner}: merge them`;
  }
  const isId = (id: number): boolean => Number.isSafeInteger(id) && id > 0;
  const bad = ranges.find(({ hostId, size }) => !isId(hostId) || !isId(size) || hostId + size - 1 > ID_MAX);
  if (bad !== undefined) {
    // A range that starts at 0 would map the container's root to the host's.
    return `${file} has an invalid range for ${owner}: the first ID and the count must be numbers from 1 to ${String(ID_MAX)}`;
  }
  const total = ranges.reduce((sum, { size }) => sum + size, 0);
  return total >= IDS_MIN
    ? undefined
    : `${file} has only ${String(total)} subordinate IDs for ${owner}, but images need ${String(IDS_MIN)}: ${remedy}`;
}
