'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { DEFAULT_PROJECT } from '@skep/model/project-names';

import { call } from '../../api/call.ts';
import { useProjectSelection } from '../../api/project.ts';
import { currentData, useQuery, type QueryResult } from '../../api/use-request.ts';
import { SelectField } from '../../ui/controls/select-field.tsx';
import { Banner, Panel } from '../../ui/layout/panel.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { useCan, useMe, useProjects } from '../session/session.tsx';
import { useRoleName } from '../session/use-projects.ts';
import {
  HOST_PERMISSIONS,
  permissionsByResource,
  checkAccess,
  type AnyPermission,
  type AccessDecision,
  type CheckedUser,
  type ProjectRules,
  type AccessRules,
} from './permissions.ts';

interface UserSummary extends CheckedUser {
  readonly id: string;
  readonly name: string;
}

/** Returns all users, or only the current user without the `user.read` permission. */
function useUsers(): readonly UserSummary[] {
  const me = useMe();
  const canSee = useCan('user.read');
  const query = useQuery(canSee ? 'users' : undefined, (signal) => call('listUsers', { signal }));
  const self =
    me === undefined
      ? []
      : [{ id: me.userId ?? '', name: me.name, role: me.role, isProjectMember: me.isProjectMember }];
  return query.data?.items ?? self;
}

/** The name of a synthetic role that combines the current user's roles in a project. No real role has this name. */
const OWN_ROLES = '';

/** Returns the roles and bindings of a project. Users who can check only themselves get their own permissions. */
function useProjectRules(name: string): QueryResult<ProjectRules> {
  const id = useMe()?.userId ?? '';
  const canSee = useCan('user.read');
  const permissions = useProjects().find((each) => each.name === name)?.permissions ?? [];
  return useQuery<ProjectRules>(`${name} ${permissions.join()}`, async (signal) => {
    const { items: roles } = await call('listProjectRoles', { signal });
    if (canSee) {
      const { items } = await call('listRoleBindings', { params: { project: name }, project: name, signal });
      return { name, roles, bindings: items };
    }
    return {
      name,
      roles: [...roles, { name: OWN_ROLES, isBuiltIn: false, permissions }],
      bindings: [{ kind: 'user', id, name: '', role: OWN_ROLES }],
    };
  });
}

interface VerdictProps {
  readonly user: UserSummary;
  readonly project: string;
  readonly decision: AccessDecision;
}

function Verdict({ user: { name, role, isProjectMember }, project, decision }: VerdictProps) {
  const t = useTranslations('roles');
  const roleName = useRoleName();
  const names = { name, project, role: roleName(role) };
  const describe = (): string => {
    if (decision.kind === 'bound') {
      const { binding } = decision;
      const bound = { ...names, role: roleName(binding.role), group: binding.name };
      return t(
        binding.role === OWN_ROLES ? 'allowedInProject' : binding.kind === 'group' ? 'boundGroup' : 'bound',
        bound,
      );
    }
    if (decision.kind === 'denied') {
      return t(isProjectMember === true ? 'deniedMember' : 'denied', {
        ...names,
        needs: roleName(decision.needs),
      });
    }
    return t(
      decision.kind === 'allowed' && isProjectMember === true ? 'allowedMember' : decision.kind,
      names,
    );
  };
  return (
    <Banner tone={decision.kind === 'allowed' || decision.kind === 'bound' ? 'ok' : 'off'} role="status">
      {describe()}
    </Banner>
  );
}

/** Panel that shows whether a chosen user holds a chosen permission, in a chosen project. */
export function CheckAccess({ rules }: { readonly rules: AccessRules }) {
  const t = useTranslations('roles');
  const me = useMe();
  const users = useUsers();
  const projects = useProjects().map(({ name }) => name);
  const { selected, hasProjects } = useProjectSelection();
  const [chosen, setChosen] = useState(selected);
  const project = projects.includes(chosen) ? chosen : (projects[0] ?? DEFAULT_PROJECT);
  const query = useProjectRules(project);
  const projectRules = currentData(query);
  const [selectedId, setSelectedId] = useState<string>();
  const [permission, setPermission] = useState<AnyPermission>('service.write');
  const permissions: readonly AnyPermission[] = [
    ...[...permissionsByResource(rules.roles).values()].flat(),
    ...HOST_PERMISSIONS,
  ];
  const user = users.find(({ id }) => id === (selectedId ?? me?.userId)) ?? users[0];
  const userNames = new Map(users.map(({ id, name }) => [id, name]));
  return (
    <Panel title={t('check')} isSpaced>
      <SelectField
        label={t('user')}
        value={user?.id ?? ''}
        values={[...userNames.keys()]}
        name={(id) => userNames.get(id) ?? id}
        onChange={setSelectedId}
      />
      <SelectField
        label={t('action')}
        value={permission}
        values={permissions}
        name={(each) => t(`permissions.${each}`)}
        onChange={setPermission}
      />
      {hasProjects ? (
        <SelectField
          label={t('project')}
          value={project}
          values={projects}
          name={String}
          onChange={setChosen}
        />
      ) : null}
      <InlineProblem error={query.error} />
      {user === undefined || projectRules === undefined ? null : (
        <Verdict
          user={user}
          project={project}
          decision={checkAccess(user, permission, rules, projectRules)}
        />
      )}
    </Panel>
  );
}
