import { Controller, Inject } from '@nestjs/common';
import type { ProjectView, RequestOf, ResponseOf } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { defined } from '@skep/kernel';
import { DEFAULT_PROJECT, projectPrefix, type Project } from '@skep/model';
import { removeApiToken } from '@skep/orchestrator/admin/access/access';
import { assertRemovable, createProject, removeProject } from '@skep/orchestrator/admin/projects/projects';
import { requireProject, updateProject } from '@skep/orchestrator/core/commands/find-project';
import { unshareCredentials } from '@skep/orchestrator/features/images/credentials';
import { projectOf, type ReadTx } from '@skep/store';

import { grantsOf } from '../../access/authorization.ts';
import { roleIn } from '../../access/grants.ts';
import type { Principal } from '../../access/principal.ts';
import { projectsOf } from '../../access/request-scope.ts';
import { Writer } from '../../audit/writer.ts';
import { Ids } from '../../core/ids.ts';
import { CONTROL_PLANE } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import { toPage } from '../../request/list.ts';
import type { Caller } from '../../request/request-context.ts';

/** Revoked tokens are removed in entries of this size. */
const TOKENS_PER_ENTRY = 50;

export const projectTarget = (name: string): { kind: string; id: string; name: string } => ({
  kind: 'project',
  id: name,
  name,
});

function viewsIn(tx: ReadTx, principal: Principal): (project: Project) => ProjectView {
  const grants = grantsOf(tx, principal);
  const stacks = Map.groupBy(tx.list('stack'), ({ name }) => projectOf(tx, name));
  const live = tx.list('service').filter(({ pendingDelete }) => pendingDelete !== true);
  const services = Map.groupBy(live, ({ spec }) => projectOf(tx, spec.name));
  return ({ name, description, createdAtMs }) => {
    const permissions = [...grants.permissionsIn(name)];
    return defined({
      name,
      description,
      createdAtMs: name === DEFAULT_PROJECT ? undefined : createdAtMs,
      prefix: projectPrefix(name),
      role: permissions.includes('project.write') ? 'admin' : roleIn(grants, name),
      permissions,
      stacks: stacks.get(name)?.length ?? 0,
      services: services.get(name)?.length ?? 0,
    });
  };
}

@Controller()
export class ProjectsController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(Ids) private readonly ids: Ids,
  ) {}

  @Handles('listProjects')
  list(
    @Input() { query }: RequestOf<'listProjects'>,
    @From() { principal }: Caller,
  ): ResponseOf<'listProjects'> {
    return this.controlPlane.view((tx) => {
      const projects = projectsOf(tx, grantsOf(tx, principal)).map((name) => requireProject(tx, name));
      const page = toPage(projects, query, ({ id, name }) => ({
        id,
        name,
        sortKey: name === DEFAULT_PROJECT ? '' : name,
      }));
      return { ...page, items: page.items.map(viewsIn(tx, principal)), rev: tx.logIndex };
    });
  }

  @Handles('getProject')
  get(@Input() { params }: RequestOf<'getProject'>, @From() caller: Caller): ProjectView {
    return this.#view(params.project, caller);
  }

  @Handles('createProject')
  async create(
    @Input() { body }: RequestOf<'createProject'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'createProject'>> {
    const change = { action: 'project.create', target: projectTarget(body.name) };
    const { rev } = await this.writer.write(caller, change, (tx) => createProject(tx, defined(body)));
    return { rev, item: this.#view(body.name, caller) };
  }

  @Handles('patchProject')
  async patch(
    @Input() { params, body }: RequestOf<'patchProject'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'patchProject'>> {
    const description = body.description === '' ? undefined : body.description;
    const change = { action: 'project.update', target: projectTarget(params.project) };
    const { rev } = await this.writer.write(caller, change, (tx) =>
      updateProject(tx, params.project, { description }),
    );
    return { rev, item: this.#view(params.project, caller) };
  }

  /** Revokes the tokens first. Otherwise they would work again in a later project with the same name. */
  @Handles('removeProject')
  async remove(
    @Input() { params: { project } }: RequestOf<'removeProject'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'removeProject'>> {
    for (;;) {
      const { value: isRemoved, rev } = await this.writer.write<boolean>(
        caller,
        { action: 'project.remove', target: projectTarget(project) },
        (tx) => {
          assertRemovable(tx, project);
          unshareCredentials(tx, project, this.ids);
          const tokens = tx.list('apiToken').filter(({ limit }) => limit?.project === project);
          tokens
            .slice(0, TOKENS_PER_ENTRY)
            .forEach(({ id }) => tx.get('apiToken', id) && removeApiToken(tx, id));
          return tokens.length <= TOKENS_PER_ENTRY && removeProject(tx, project).isRemoved === true;
        },
      );
      if (isRemoved) {
        return { rev };
      }
    }
  }

  #view(name: string, { principal }: Caller): ProjectView {
    return this.controlPlane.view((tx) => viewsIn(tx, principal)(requireProject(tx, name)));
  }
}
