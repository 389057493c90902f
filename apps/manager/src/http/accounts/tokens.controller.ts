import { Controller, Inject } from '@nestjs/common';
import { roleHolds, type RequestOf, type ResponseOf } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { coded } from '@skep/controlplane/audit';
import { SwarmError, defined, type RandomBytes } from '@skep/kernel';
import type { ApiToken } from '@skep/model';
import {
  assertTokenCapacity,
  createApiToken,
  removeApiToken,
  removeExpiredTokens,
} from '@skep/orchestrator/admin/access/access';
import { resolveApiToken } from '@skep/orchestrator/core/commands/resolve';
import type { ReadTx } from '@skep/store';

import { newCredential } from '../../access/credential.ts';
import type { Principal } from '../../access/principal.ts';
import { tokenAccessOf } from '../../access/token-limit.ts';
import { Writer } from '../../audit/writer.ts';
import { Ids } from '../../core/ids.ts';
import { CONTROL_PLANE, RANDOM_BYTES } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import { toPage } from '../../request/list.ts';
import type { Caller } from '../../request/request-context.ts';
import { toTokenView } from '../../views/views.ts';

export const TOKEN_PREFIX = 'SKEP-';
export const DAY_MS = 86_400_000;

@Controller()
export class TokensController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(Ids) private readonly ids: Ids,
    @Inject(RANDOM_BYTES) private readonly randomBytes: RandomBytes,
  ) {}

  @Handles('listTokens')
  list(@Input() { query }: RequestOf<'listTokens'>, @From() { principal }: Caller): ResponseOf<'listTokens'> {
    return this.controlPlane.view((tx) => {
      const visible = tx
        .list('apiToken')
        .filter((token) => token.certificate === undefined && maySee(tx, principal, token));
      const page = toPage(visible, query, ({ id, name }) => ({ id, name }));
      const items = page.items.map((token) => toTokenView(tx, token));
      return { ...page, items, rev: tx.logIndex };
    });
  }

  /**
   * @throws SwarmError `permission_denied` if the caller is a token, or the role has permissions that the caller lacks.
   */
  @Handles('createToken')
  async create(
    @Input() { body }: RequestOf<'createToken'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'createToken'>> {
    const { principal } = caller;
    if (principal.kind === 'token') {
      throw new SwarmError(
        'permission_denied',
        'an API token cannot create tokens; sign in to the console, use swarm login, or run the command on a manager',
      );
    }
    const credential = newCredential(TOKEN_PREFIX, this.randomBytes);
    const { value, rev } = await this.writer.write(
      caller,
      {
        action: 'token.create',
        target: targetOf,
        detail: coded(body.days === 1 ? 'day' : 'days', describeAccess(body), String(body.days)),
      },
      (tx) => {
        const ownerId = principal.userId;
        removeExpiredTokens(tx, ownerId, body.name);
        assertTokenCapacity(tx, ownerId);
        const expiresAtMs = tx.nowMs + body.days * DAY_MS;
        const { name } = body;
        return createApiToken(
          tx,
          defined({
            name,
            ...tokenAccessOf(tx, principal, body, 'token'),
            tokenSha256: credential.sha256,
            expiresAtMs,
            ownerId,
          }),
          this.ids,
        );
      },
    );
    const item = this.controlPlane.view((tx) => toTokenView(tx, resolveApiToken(tx, value.id)));
    return { rev, item, token: credential.text };
  }

  @Handles('removeToken')
  async remove(
    @Input() { params }: RequestOf<'removeToken'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'removeToken'>> {
    const { rev } = await this.writer.write(caller, { action: 'token.remove', target: targetOf }, (tx) => {
      const token = resolveApiToken(tx, params.token);
      if (token.certificate !== undefined || !maySee(tx, caller.principal, token)) {
        throw new SwarmError('not_found', `API token ${params.token} not found`);
      }
      if (caller.principal.kind === 'token' && token.id !== caller.principal.tokenId) {
        throw new SwarmError('permission_denied', 'an API token can remove only itself');
      }
      return removeApiToken(tx, token.id);
    });
    return { rev };
  }
}

function describeAccess({ role, project, stack }: RequestOf<'createToken'>['body']): string {
  return [role, project && `in ${project}`, stack && `for stack ${stack}`].filter(Boolean).join(' ');
}

/** A limited token sees only itself, because its owner's other tokens name their projects. */
function maySee(tx: ReadTx, { role, userId, tokenId }: Principal, token: ApiToken): boolean {
  if (tx.get('apiToken', tokenId ?? '')?.limit !== undefined) {
    return token.id === tokenId;
  }
  return (
    roleHolds(role, 'token.all') || token.id === tokenId || (userId !== undefined && token.ownerId === userId)
  );
}

function targetOf(token: ApiToken): { kind: string; id: string; name: string } {
  return { kind: 'token', id: token.id, name: token.name };
}
