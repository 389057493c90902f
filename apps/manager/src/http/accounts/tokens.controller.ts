import { Controller, Inject, Req } from '@nestjs/common';
import type { Request } from 'express';

import type { RequestOf, ResponseOf } from '@skep/contract';

import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import { withAcceptedRole } from '../../request/released-clients.ts';
import type { Caller } from '../../request/request-context.ts';
import { TokensService } from './tokens.service.ts';

@Controller()
export class TokensController {
  constructor(@Inject(TokensService) private readonly tokens: TokensService) {}

  @Handles('listTokens')
  list(
    @Input() { query }: RequestOf<'listTokens'>,
    @From() caller: Caller,
    @Req() request: Request,
  ): ResponseOf<'listTokens'> {
    const page = this.tokens.list(query, caller.principal);
    return { ...page, items: page.items.map((token) => withAcceptedRole(token, request)) };
  }

  @Handles('createToken')
  create(
    @Input() { body }: RequestOf<'createToken'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'createToken'>> {
    return this.tokens.create(body, caller);
  }

  @Handles('removeToken')
  remove(
    @Input() { params }: RequestOf<'removeToken'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'removeToken'>> {
    return this.tokens.remove(params.token, caller);
  }
}
