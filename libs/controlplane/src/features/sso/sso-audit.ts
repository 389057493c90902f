import type { AuditDetailPart, User } from '@skep/model';
import type { SsoUserChange } from '@skep/orchestrator/admin/access/sso-users';

import { coded, detailFields } from '../../cluster/audit/audit-detail.ts';
import type { AuditDraft } from '../../consensus/state/state-access.ts';

const roleOf = ({ role, isProjectMember }: User): string => (isProjectMember === true ? 'member' : role);

/** Returns the audit entry of a change, or undefined if it does not affect the user's access. */
export function auditOfSsoChange({ before, after }: SsoUserChange): AuditDraft | undefined {
  const [oldGroups, newGroups] = [before?.groups ?? [], after.groups ?? []];
  const list = (code: 'groupsAdded' | 'groupsRemoved', groups: readonly string[]): AuditDetailPart[] =>
    groups.length === 0 ? [] : coded(code, groups.join(', '));
  const { suspension, issuer, subject } = after.sso;
  const wasSuspended = before?.sso.suspension !== undefined;
  const parts = [
    ...(before === undefined ? coded('ssoAccount', subject, issuer) : []),
    ...(suspension !== undefined && !wasSuspended ? coded('ssoSuspended', suspension) : []),
    ...(suspension === undefined && wasSuspended ? coded('ssoResumed') : []),
    ...(before === undefined ? coded('role', roleOf(after)) : []),
    ...(before !== undefined && roleOf(before) !== roleOf(after)
      ? coded('ssoRole', roleOf(before), roleOf(after))
      : []),
    ...list(
      'groupsAdded',
      newGroups.filter((group) => !oldGroups.includes(group)),
    ),
    ...list(
      'groupsRemoved',
      oldGroups.filter((group) => !newGroups.includes(group)),
    ),
  ];
  return parts.length === 0
    ? undefined
    : {
        action: before === undefined ? 'user.create' : 'user.update',
        target: { kind: 'user', id: after.id, name: after.name },
        ...detailFields(parts),
      };
}
