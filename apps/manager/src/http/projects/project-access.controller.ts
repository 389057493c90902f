import { Controller, Inject } from '@nestjs/common';
import type { RequestOf, ResponseOf, RoleBindingView } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { SwarmError } from '@skep/kernel';
import { qualifiedName, type RoleBinding, type Share } from '@skep/model';
import { ownerNameOf } from '@skep/orchestrator/admin/access/access';
import {
  bindingsOf,
  removeBinding,
  setBinding,
  setShare,
} from '@skep/orchestrator/admin/projects/project-access';
import { invalidField } from '@skep/orchestrator/core/commands/env';
import { requireProject } from '@skep/orchestrator/core/commands/find-project';
import { notFound, resolveApiToken } from '@skep/orchestrator/core/commands/resolve';
import type { ReadTx } from '@skep/store';

import type { Principal } from '../../access/principal.ts';
import { requireRole } from '../../access/token-limit.ts';
import { Writer } from '../../audit/writer.ts';
import { CONTROL_PLANE } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';
import { projectTarget } from './projects.controller.ts';

type Subject = Omit<RoleBinding, 'role'>;

function nameOf(tx: ReadTx, { kind, subject }: Subject): string {
  if (kind === 'user') {
    return tx.get('user', subject)?.name ?? subject;
  }
  const token = kind === 'token' ? tx.get('apiToken', subject) : undefined;
  return token === undefined ? subject : `${ownerNameOf(tx, token)}/${token.name}`;
}

function toView(tx: ReadTx, { kind, subject, role }: RoleBinding): RoleBindingView {
  return { kind, id: subject, name: nameOf(tx, { kind, subject }), role };
}

/** Resolves a name or ID. The administrator of a project can bind only their own tokens. */
function resolveSubject(tx: ReadTx, { kind, subject }: Subject, { role, userId }: Principal): Subject {
  if (kind === 'group') {
    if (/\p{Cc}/u.test(subject)) {
      throw invalidField('subject', 'the name of a group must not contain control characters');
    }
    return { kind, subject };
  }
  if (kind === 'user') {
    const user = tx.byName('user', subject) ?? tx.get('user', subject);
    if (user === undefined) {
      throw notFound('user', subject);
    }
    return { kind, subject: user.id };
  }
  const own = tx
    .list('apiToken')
    .find(({ id, name, ownerId }) => ownerId === userId && (id === subject || name === subject));
  const token = own ?? (role === 'admin' ? resolveApiToken(tx, subject) : undefined);
  if (token === undefined) {
    throw notFound('apiToken', subject);
  }
  if (token.limit?.stack !== undefined) {
    throw invalidField(
      'subject',
      `token ${token.name} is limited to one stack, so it cannot have other roles`,
    );
  }
  return { kind, subject: token.id };
}

const describe = ({ kind, name, role }: RoleBindingView): string => `${kind} ${name}: ${role}`;

/** REST endpoints for the role bindings and shares of a project. */
@Controller()
export class ProjectAccessController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
  ) {}

  @Handles('listRoleBindings')
  bindings(@Input() { params }: RequestOf<'listRoleBindings'>): ResponseOf<'listRoleBindings'> {
    return this.controlPlane.view((tx) => ({
      items: bindingsOf(tx, params.project)
        .map((binding) => toView(tx, binding))
        .sort((a, b) => a.kind.localeCompare(b.kind, 'en') || a.name.localeCompare(b.name, 'en')),
      rev: tx.logIndex,
    }));
  }

  @Handles('putRoleBinding')
  async bind(
    @Input() { params: { project, ...subject }, body: { role } }: RequestOf<'putRoleBinding'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'putRoleBinding'>> {
    const change = { action: 'roleBinding.set', target: projectTarget(project), detail: describe };
    const { value: item, rev } = await this.writer.write<RoleBindingView>(caller, change, (tx) => {
      requireRole(tx, role);
      const binding = { ...resolveSubject(tx, subject, caller.principal), role };
      setBinding(tx, project, binding);
      return toView(tx, binding);
    });
    return { rev, item };
  }

  @Handles('removeRoleBinding')
  async unbind(
    @Input() { params: { project, kind, subject } }: RequestOf<'removeRoleBinding'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'removeRoleBinding'>> {
    const change = { action: 'roleBinding.remove', target: projectTarget(project), detail: describe };
    const { rev } = await this.writer.write<RoleBindingView>(caller, change, (tx) => {
      const [view, other] = bindingsOf(tx, project)
        .map((binding) => toView(tx, binding))
        .filter(
          (each) =>
            each.kind === kind &&
            ([each.id, each.name].includes(subject) ||
              (kind === 'token' && each.name.endsWith(`/${subject}`))),
        );
      if (view === undefined) {
        throw new SwarmError('not_found', `${kind} ${subject} has no role in project ${project}`);
      }
      if (other !== undefined) {
        throw invalidField(
          'subject',
          `several tokens have the name ${subject}; use ${view.name} or ${other.name}`,
        );
      }
      removeBinding(tx, project, { kind, subject: view.id });
      return view;
    });
    return { rev };
  }

  @Handles('listShares')
  shares(@Input() { params }: RequestOf<'listShares'>): ResponseOf<'listShares'> {
    return this.controlPlane.view((tx) => ({
      items: (requireProject(tx, params.project).shares ?? []).toSorted((a, b) =>
        a.name.localeCompare(b.name, 'en'),
      ),
      rev: tx.logIndex,
    }));
  }

  @Handles('putShare')
  async share(
    @Input() { params: { project, kind, name }, body: { projects, expected } }: RequestOf<'putShare'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'putShare'>> {
    const { value: item, rev } = await this.writer.write<Share>(
      caller,
      {
        action: 'share.set',
        target: (share) => ({ kind, name: share.name }),
        detail: (share) => share.projects.join(', ') || 'no project',
      },
      (tx) => setShare(tx, project, { kind, name: qualifiedName(project, name), projects }, expected),
    );
    return { rev, item };
  }
}
