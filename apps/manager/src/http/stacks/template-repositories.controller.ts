import { Controller, Inject, type OnApplicationShutdown } from '@nestjs/common';
import type { RequestOf, ResponseOf, TemplateRepositoryView } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { TemplateCatalog, parseGitAddress } from '@skep/controlplane/gitops';
import { SwarmError, defined, isSwarmError, unwrap } from '@skep/kernel';
import type { TemplateRepository } from '@skep/model';
import {
  addTemplateRepository,
  assertCanAddTemplateRepository,
  removeTemplateRepository,
  requireTemplateRepository,
  templateRepositoriesOf,
} from '@skep/orchestrator/admin/cluster/template-repositories';
import { canSee } from '@skep/store';

import { Writer } from '../../audit/writer.ts';
import { CONTROL_PLANE } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';
import { ownerOf } from './git-authorizer.ts';

/** The request fields that the Git code knows under the names of Git sync. */
const FIELDS: Readonly<Record<string, string>> = { address: 'url', paths: 'path' };

const targetOf = (name: string): { kind: string; name: string } => ({ kind: 'templateRepository', name });

@Controller()
export class TemplateRepositoriesController implements OnApplicationShutdown {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(TemplateCatalog) private readonly catalog: TemplateCatalog<Caller>,
  ) {}

  onApplicationShutdown(): void {
    this.catalog.close();
  }

  @Handles('listTemplateRepositories')
  async list(
    @Input() _request: RequestOf<'listTemplateRepositories'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'listTemplateRepositories'>> {
    const repositories = this.controlPlane.view(templateRepositoriesOf);
    const items = await Promise.all(repositories.map((each) => this.catalog.get(each, caller)));
    return { items: items.map((item) => this.#visible(item)) };
  }

  /** A repository belongs to the cluster, but its secret to one project. */
  #visible(view: TemplateRepositoryView): TemplateRepositoryView {
    const { secret, ...rest } = view;
    return secret === undefined || this.controlPlane.view((tx) => canSee(tx, secret))
      ? view
      : defined({ ...rest, error: rest.error?.replaceAll(secret, '(hidden)') });
  }

  @Handles('createTemplateRepository')
  async create(
    @Input() { body: { url, ...settings } }: RequestOf<'createTemplateRepository'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'createTemplateRepository'>> {
    const { name } = settings;
    this.controlPlane.view((tx) => assertCanAddTemplateRepository(tx, name));
    const requested = defined<TemplateRepository>({
      ...settings,
      address: url,
      owner: ownerOf(caller.principal),
    });
    try {
      const detail = unwrap(parseGitAddress(url)).url;
      const change = { action: 'templateRepository.create', target: targetOf(name), detail };
      return await this.catalog.add(requested, caller, (repository) =>
        this.writer.write(caller, change, (tx) => addTemplateRepository(tx, repository)),
      );
    } catch (error) {
      if (!isSwarmError(error)) {
        throw error;
      }
      const fields = error.fields.map((field) => ({ ...field, path: FIELDS[field.path] ?? field.path }));
      throw new SwarmError(error.code, error.message, { fields, details: error.details, cause: error });
    }
  }

  @Handles('refreshTemplateRepository')
  async refresh(
    @Input() { params }: RequestOf<'refreshTemplateRepository'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'refreshTemplateRepository'>> {
    const repository = this.controlPlane.view((tx) => requireTemplateRepository(tx, params.repository));
    return { item: this.#visible(await this.catalog.refresh(repository, caller)) };
  }

  @Handles('removeTemplateRepository')
  async remove(
    @Input() { params: { repository: name } }: RequestOf<'removeTemplateRepository'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'removeTemplateRepository'>> {
    const change = { action: 'templateRepository.remove', target: targetOf(name) };
    const { rev } = await this.writer.write(caller, change, (tx) => removeTemplateRepository(tx, name));
    this.catalog.forget(name);
    return { rev };
  }
}
