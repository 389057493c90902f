import { X509Certificate } from 'node:crypto';

import { Controller, Inject } from '@nestjs/common';
import type { RequestOf, ResponseOf, SsoView } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { coded } from '@skep/controlplane/audit';
import { encryptSsoSecret } from '@skep/controlplane/sso';
import type { RandomBytes } from '@skep/kernel';
import type { SsoSettings } from '@skep/model';
import { removeSso, requireSso, setSso } from '@skep/orchestrator/admin/access/sso-settings';
import { invalidField } from '@skep/orchestrator/core/commands/env';
import { requireCluster } from '@skep/orchestrator/core/commands/resolve';

import { AuditLog } from '../../audit/audit-log.ts';
import { Writer } from '../../audit/writer.ts';
import type { ManagerConfig } from '../../core/config.ts';
import { CONFIG, CONTROL_PLANE, RANDOM_BYTES } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';
import { CALLBACK_PATH, consoleOriginsOf } from './console-origins.ts';
import { SsoVerifier } from './sso-verifier.ts';

const targetOf = ({ issuer }: SsoSettings): { kind: string; name: string } => ({ kind: 'sso', name: issuer });

@Controller()
export class SsoSettingsController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(CONFIG) private readonly config: ManagerConfig,
    @Inject(SsoVerifier) private readonly verifier: SsoVerifier,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(AuditLog) private readonly auditLog: AuditLog,
    @Inject(RANDOM_BYTES) private readonly randomBytes: RandomBytes,
  ) {}

  @Handles('getSso')
  get(): ResponseOf<'getSso'> {
    const { sso } = this.controlPlane.view(requireCluster);
    return { item: sso === undefined ? null : this.#toView(sso) };
  }

  @Handles('patchSso')
  async patch(
    @Input() { body }: RequestOf<'patchSso'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'patchSso'>> {
    const { clientSecret: value, ...options } = body;
    assertCertificate(options.caPem);
    const cluster = this.controlPlane.view(requireCluster);
    const encryptedClientSecret =
      value === undefined || value === ''
        ? value
        : encryptSsoSecret(cluster, { purpose: 'client secret', value }, this.randomBytes);
    const { value: sso, rev } = await this.writer.write(
      caller,
      { action: 'sso.update', target: targetOf, detail: coded('changed', Object.keys(body).join(', ')) },
      (tx) => setSso(tx, { ...options, encryptedClientSecret }),
    );
    this.verifier.loop.current?.onSettingsChanged();
    return { rev, item: this.#toView(sso) };
  }

  @Handles('removeSso')
  async remove(@From() caller: Caller): Promise<ResponseOf<'removeSso'>> {
    const { rev } = await this.writer.write(caller, { action: 'sso.remove', target: targetOf }, removeSso);
    this.verifier.loop.current?.onSettingsChanged();
    return { rev };
  }

  @Handles('testSso')
  async test(@From() caller: Caller): Promise<ResponseOf<'testSso'>> {
    const sso = this.controlPlane.view(requireSso);
    const scopes = await this.verifier.test(sso);
    await this.auditLog.record(caller, { action: 'sso.test', target: targetOf(sso), outcome: 'ok' });
    return { scopes: [...scopes] };
  }

  #toView(sso: SsoSettings): SsoView {
    const { encryptedClientSecret, ...options } = sso;
    const origins = this.controlPlane.view((tx) => consoleOriginsOf(tx, sso, this.config));
    return {
      ...options,
      ...this.verifier.status(),
      hasClientSecret: encryptedClientSecret !== undefined,
      redirectUris: origins.map((origin) => origin + CALLBACK_PATH),
    };
  }
}

function assertCertificate(pem: string | undefined): void {
  try {
    if (pem !== undefined && pem !== '') {
      void new X509Certificate(pem);
    }
  } catch {
    throw invalidField('caPem', 'the CA certificate is invalid; it must be in PEM format');
  }
}
