import { SwarmError } from '@skep/kernel';

/**
 * The id of the group that may use the sockets, out of the text of /etc/group; root's without a name. That of the manager
 * is passed over with a warning: whoever opens the sockets is root, and the manager faces the network. It is no error,
 * since hosts were started with it.
 * @throws SwarmError `invalid_argument` for a group that does not exist.
 */
export function socketGroupId(
  name: string | undefined,
  groups: string,
  manager: { readonly name: string; readonly gid: number } | undefined,
): { readonly gid: number; readonly warning?: string } {
  if (name === undefined) {
    return { gid: 0 };
  }
  const fields = groups
    .split('\n')
    .map((line) => line.split(':'))
    .find(([group]) => group === name);
  const gid = Number(fields?.[2]);
  if (fields === undefined || !Number.isSafeInteger(gid)) {
    throw new SwarmError('invalid_argument', `--socket-group: group ${name} not found`);
  }
  const members = (fields[3] ?? '').split(',');
  if (manager !== undefined && (gid === manager.gid || members.includes(manager.name))) {
    const warning = `--socket-group is ignored and only root can use the sockets: the manager is a member of group ${name} and would gain root access; create a separate group: groupadd skep-admin`;
    return { gid: 0, warning };
  }
  return { gid };
}
