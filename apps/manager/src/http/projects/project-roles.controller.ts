import { Controller, Inject } from '@nestjs/common';
import { PROJECT_ROLES, type ProjectRoleView, type RequestOf, type ResponseOf } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { defined } from '@skep/kernel';
import { Role, type CustomRole } from '@skep/model';
import { removeCustomRole, setCustomRole } from '@skep/orchestrator/admin/projects/project-access';
import { invalidField } from '@skep/orchestrator/core/commands/env';
import type { ReadTx } from '@skep/store';

import { permissionsOfRole } from '../../access/grants.ts';
import { Writer } from '../../audit/writer.ts';
import { CONTROL_PLANE } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';

const RESERVED_NAMES: ReadonlySet<string> = new Set([...Role.options, 'none']);

function toView(
  tx: ReadTx,
  { name, description }: Pick<CustomRole, 'name' | 'description'>,
): ProjectRoleView {
  return defined({
    name,
    description,
    isBuiltIn: PROJECT_ROLES.has(name),
    permissions: [...(permissionsOfRole(tx, name) ?? [])],
  });
}

/** REST endpoints for the roles that projects can bind. */
@Controller()
export class ProjectRolesController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
  ) {}

  @Handles('listProjectRoles')
  list(): ResponseOf<'listProjectRoles'> {
    return this.controlPlane.view((tx) => {
      const custom = (tx.cluster()?.customRoles ?? []).toSorted((a, b) => a.name.localeCompare(b.name, 'en'));
      const roles = [...[...PROJECT_ROLES.keys()].map((name) => ({ name })), ...custom];
      return { items: roles.map((role) => toView(tx, role)), rev: tx.logIndex };
    });
  }

  @Handles('putProjectRole')
  async put(
    @Input() { params: { role: name }, body }: RequestOf<'putProjectRole'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'putProjectRole'>> {
    if (RESERVED_NAMES.has(name)) {
      throw invalidField('role', `${name} is a built-in role; use another name`);
    }
    const role = defined<CustomRole>({
      name,
      description: body.description,
      permissions: [...new Set(body.permissions)].sort(),
    });
    const change = {
      action: 'projectRole.set',
      target: { kind: 'role', name },
      detail: role.permissions.join(', '),
    };
    const { rev } = await this.writer.write(caller, change, (tx) => setCustomRole(tx, role));
    return { rev, item: this.controlPlane.view((tx) => toView(tx, role)) };
  }

  @Handles('removeProjectRole')
  async remove(
    @Input() { params: { role: name } }: RequestOf<'removeProjectRole'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'removeProjectRole'>> {
    const change = { action: 'projectRole.remove', target: { kind: 'role', name } };
    const { rev } = await this.writer.write(caller, change, (tx) => removeCustomRole(tx, name));
    return { rev };
  }
}
