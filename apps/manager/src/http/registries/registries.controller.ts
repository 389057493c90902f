import { Controller, Inject } from '@nestjs/common';
import type { RegistryLoginView, RequestOf, ResponseOf } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { defined } from '@skep/kernel';
import type { Login } from '@skep/model';
import {
  removeRegistryCredentials,
  setRegistryCredentials,
} from '@skep/orchestrator/features/images/credentials';

import { Writer } from '../../audit/writer.ts';
import { Ids } from '../../core/ids.ts';
import { CONTROL_PLANE } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import { toPage } from '../../request/list.ts';
import type { Caller } from '../../request/request-context.ts';

/**
 * REST endpoints for registry credentials. Responses contain usernames only; passwords and tokens go only to a node
 * that pulls.
 */
@Controller()
export class RegistriesController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(Ids) private readonly ids: Ids,
  ) {}

  @Handles('listRegistryLogins')
  list(@Input() { query }: RequestOf<'listRegistryLogins'>): ResponseOf<'listRegistryLogins'> {
    return this.controlPlane.view((tx) => {
      const page = toPage(tx.list('login'), query, (login) => ({ id: login.id, name: scopeOf(login) }));
      return { ...page, items: page.items.map(toLoginView), rev: tx.logIndex };
    });
  }

  @Handles('createRegistryLogin')
  async create(
    @Input() { body }: RequestOf<'createRegistryLogin'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'createRegistryLogin'>> {
    const { value, rev } = await this.writer.write(
      caller,
      { action: 'registryLogin.create', target: targetOf, detail: detailOf },
      (tx) => setRegistryCredentials(tx, body, this.ids),
    );
    return { rev, item: toLoginView({ ...value, version: rev }) };
  }

  @Handles('removeRegistryLogin')
  async remove(
    @Input() { params }: RequestOf<'removeRegistryLogin'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'removeRegistryLogin'>> {
    const { rev } = await this.writer.write(
      caller,
      { action: 'registryLogin.remove', target: targetOf },
      (tx) => removeRegistryCredentials(tx, params.login),
    );
    return { rev };
  }
}

function toLoginView({ credentials, ...rest }: Login): RegistryLoginView {
  return defined({ ...rest, username: credentials?.username });
}

/** `registry.example.com/team` */
function scopeOf({ registry, repositories }: Login): string {
  return repositories === undefined ? registry : `${registry}/${repositories}`;
}

function targetOf(login: Login): { kind: string; id: string; name: string } {
  return { kind: 'registryLogin', id: login.id, name: scopeOf(login) };
}

function detailOf({ helper, credentials }: Login): string {
  return helper === undefined ? `as ${credentials?.username ?? 'a token'}` : `by docker-credential-${helper}`;
}
