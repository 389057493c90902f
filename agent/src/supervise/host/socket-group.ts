import { SwarmError } from '@skep/kernel';

/**
 * Returns the GID for the API sockets from the content of /etc/group, or 0 without a name. A group that contains the
 * manager is ignored: socket access is root access, and the manager faces the network. This is only a warning, because
 * existing hosts use that setting.
 * @throws SwarmError `invalid_argument` if the group does not exist.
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
