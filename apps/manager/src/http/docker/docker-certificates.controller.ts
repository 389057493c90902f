import { X509Certificate, hash } from 'node:crypto';

import { Controller, Inject } from '@nestjs/common';
import { roleHolds, type DockerCertificateView, type RequestOf, type ResponseOf } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { coded } from '@skep/controlplane/audit';
import { issueDockerClient } from '@skep/controlplane/certificates';
import { SwarmError, defined, type Clock } from '@skep/kernel';
import type { ApiToken } from '@skep/model';
import { removeApiToken, tokensOwnedBy } from '@skep/orchestrator/admin/access/access';
import {
  addClientCertificate,
  isCurrentCertificate,
  requireDockerListener,
} from '@skep/orchestrator/admin/access/docker-listener';
import type { ReadTx } from '@skep/store';

import { grantsOf } from '../../access/authorization.ts';
import { CERTIFICATE_DIGEST_PREFIX } from '../../access/credential.ts';
import { lesserRole, roleIn } from '../../access/grants.ts';
import type { Principal } from '../../access/principal.ts';
import { tokenAccessOf } from '../../access/token-limit.ts';
import { Writer } from '../../audit/writer.ts';
import { Ids } from '../../core/ids.ts';
import { CLOCK, CONTROL_PLANE } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import { toPage } from '../../request/list.ts';
import type { Caller } from '../../request/request-context.ts';
import { toTokenView } from '../../views/views.ts';

const DAY_MS = 86_400_000;

@Controller()
export class DockerCertificatesController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(Ids) private readonly ids: Ids,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {}

  @Handles('listDockerCertificates')
  list(
    @Input() { query }: RequestOf<'listDockerCertificates'>,
    @From() { principal }: Caller,
  ): ResponseOf<'listDockerCertificates'> {
    return this.controlPlane.view((tx) => {
      const page = toPage(managedBy(tx, principal), query, ({ id, name }) => ({ id, name }));
      return { ...page, items: page.items.map((token) => toView(tx, token)), rev: tx.logIndex };
    });
  }

  /** A certificate never outranks or outlives the token that requests it, so a stolen token gains nothing from it. */
  @Handles('createDockerCertificate')
  async create(
    @Input() { body }: RequestOf<'createDockerCertificate'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'createDockerCertificate'>> {
    const { principal } = caller;
    const { name, project, publicKeyPem } = body;
    const { role, limit } = this.controlPlane.view((tx) => {
      const ownRole =
        project === undefined
          ? principal.role
          : lesserRole(roleIn(grantsOf(tx, principal), project), 'deployer');
      return tokenAccessOf(tx, principal, { name: '', role: body.role ?? ownRole, project }, 'certificate');
    });
    const { ca, caSha256 } = this.controlPlane.view(requireDockerListener);
    const parent = this.controlPlane.view((tx) => tx.get('apiToken', principal.tokenId ?? ''));
    if (parent?.certificate !== undefined) {
      throw new SwarmError('permission_denied', 'a client certificate cannot create certificates');
    }
    const nowMs = this.clock.nowMs();
    const expiresAtMs = Math.min(nowMs + body.days * DAY_MS, parent?.expiresAtMs ?? Infinity);
    const owner = this.controlPlane.view((tx) => tx.get('user', principal.userId ?? ''));
    const subject = { name: owner?.name ?? name, role };
    const certificatePem = await issueDockerClient(ca, { ...subject, publicKeyPem, nowMs, expiresAtMs });
    const input = defined<Parameters<typeof addClientCertificate>[1]>({
      name,
      role,
      limit,
      expiresAtMs,
      ownerId: principal.userId,
      tokenSha256: CERTIFICATE_DIGEST_PREFIX + hash('sha256', new X509Certificate(certificatePem).raw),
      certificate: parent === undefined ? { caSha256 } : { caSha256, parentTokenId: parent.id },
    });
    const days = Math.ceil((expiresAtMs - nowMs) / DAY_MS);
    const detail = coded(
      days === 1 ? 'day' : 'days',
      limit === undefined ? role : `${limit.role} in ${limit.project}`,
      String(days),
    );
    const { value, rev } = await this.writer.write(
      caller,
      { action: 'dockerCertificate.create', target: targetOf, detail },
      (tx) => {
        const replaced = tokensOwnedBy(tx, principal.userId).find((token) => token.name === name);
        if (body.replace === true && replaced !== undefined && mayManage(tx, principal, replaced)) {
          removeApiToken(tx, replaced.id);
        }
        return addClientCertificate(tx, input, this.ids);
      },
    );
    const item = this.controlPlane.view((tx) => toView(tx, tx.get('apiToken', value.id) ?? value));
    return { rev, item, certificatePem, caPem: ca.certificatePem };
  }

  @Handles('removeDockerCertificate')
  async remove(
    @Input() { params }: RequestOf<'removeDockerCertificate'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'removeDockerCertificate'>> {
    const { rev } = await this.writer.write(
      caller,
      { action: 'dockerCertificate.remove', target: targetOf },
      (tx) => removeApiToken(tx, resolve(managedBy(tx, caller.principal), params.certificate).id),
    );
    return { rev };
  }
}

function managedBy(tx: ReadTx, principal: Principal): ApiToken[] {
  return tx.list('apiToken').filter((token) => mayManage(tx, principal, token));
}

/** Callers manage the certificates that they requested, and those of their user that do not outrank them. */
function mayManage(tx: ReadTx, { role, userId, tokenId }: Principal, token: ApiToken): boolean {
  const effectiveRole = lesserRole(token.role, tx.get('user', token.ownerId)?.role);
  // A limited token manages only the certificates that it requested.
  const isLimited = tx.get('apiToken', tokenId ?? '')?.limit !== undefined;
  const isOwn = !isLimited && token.ownerId === userId && lesserRole(effectiveRole, role) === effectiveRole;
  const isRequester = tokenId !== undefined && token.certificate?.parentTokenId === tokenId;
  return isCurrentCertificate(tx, token) && (roleHolds(role, 'token.all') || isOwn || isRequester);
}

/** Resolves an ID, a name or an ID prefix. */
function resolve(certificates: readonly ApiToken[], ref: string): ApiToken {
  const exact = certificates.filter(({ id, name }) => id === ref || name === ref);
  const [found, other] = exact.length > 0 ? exact : certificates.filter(({ id }) => id.startsWith(ref));
  if (found === undefined) {
    throw new SwarmError('not_found', `client certificate ${ref} not found`);
  }
  if (other !== undefined) {
    throw new SwarmError('invalid_argument', `client certificate ${ref} is ambiguous; use its ID`);
  }
  return found;
}

function toView(tx: ReadTx, token: ApiToken): DockerCertificateView {
  const { id, name, ownerName, createdAtMs, expiresAtMs } = toTokenView(tx, token);
  const role = lesserRole(token.role, tx.get('user', token.ownerId)?.role);
  const fingerprint = `sha256:${token.tokenSha256.slice(CERTIFICATE_DIGEST_PREFIX.length)}`;
  return {
    id,
    name,
    role,
    ownerName,
    createdAtMs,
    expiresAtMs,
    fingerprint,
    ...(token.limit && { limit: token.limit }),
  };
}

function targetOf({ id, name }: ApiToken): { kind: string; id: string; name: string } {
  return { kind: 'dockerCertificate', id, name };
}
