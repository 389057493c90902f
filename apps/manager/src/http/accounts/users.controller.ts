import { Controller, Inject } from '@nestjs/common';

import { ROLE_PERMISSIONS, type RequestOf, type ResponseOf, type UserView } from '@skep/contract';
import { Role } from '@skep/model';

import { PasswordLinks } from '../../auth/password-links.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';
import { UsersService } from './users.service.ts';

@Controller()
export class UsersController {
  constructor(
    @Inject(UsersService) private readonly users: UsersService,
    @Inject(PasswordLinks) private readonly links: PasswordLinks,
  ) {}

  @Handles('listRoles')
  listRoles(): ResponseOf<'listRoles'> {
    return { items: Role.options.map((role) => ({ role, permissions: [...ROLE_PERMISSIONS[role]] })) };
  }

  @Handles('listUsers')
  list(@Input() { query }: RequestOf<'listUsers'>): ResponseOf<'listUsers'> {
    return this.users.list(query);
  }

  @Handles('createUser')
  create(
    @Input() { body }: RequestOf<'createUser'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'createUser'>> {
    return this.users.create(body, caller);
  }

  @Handles('getUser')
  get(@Input() { params }: RequestOf<'getUser'>): UserView {
    return this.users.get(params.user);
  }

  @Handles('patchUser')
  patch(
    @Input() { params, body }: RequestOf<'patchUser'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'patchUser'>> {
    return this.users.patch(params.user, body, caller);
  }

  @Handles('createPasswordLink')
  createPasswordLink(
    @Input() { params }: RequestOf<'createPasswordLink'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'createPasswordLink'>> {
    return this.links.create(params.user, caller);
  }

  @Handles('endUserSessions')
  endSessions(
    @Input() { params }: RequestOf<'endUserSessions'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'endUserSessions'>> {
    return this.users.endSessions(params.user, caller);
  }

  @Handles('removeUser')
  remove(
    @Input() { params }: RequestOf<'removeUser'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'removeUser'>> {
    return this.users.remove(params.user, caller);
  }
}
