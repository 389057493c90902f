import { Controller, Inject } from '@nestjs/common';

import type { CertificateSettingsView, RequestOf, ResponseOf } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { readCertificates } from '@skep/controlplane/certificates';
import { defined } from '@skep/kernel';
import type { CertificateSettings, DnsProvider } from '@skep/model';
import { certificateConfigOf } from '@skep/orchestrator';
import { updateCertificateSettings } from '@skep/orchestrator/control/certificate';

import { Writer } from '../../audit/writer.ts';
import { CONTROL_PLANE } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';

/** REST endpoints for the settings of automatic certificates. */
@Controller()
export class CertificateSettingsController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
  ) {}

  @Handles('getCertificateSettings')
  get(): ResponseOf<'getCertificateSettings'> {
    return toSettingsView(this.controlPlane.view(certificateConfigOf).settings);
  }

  @Handles('updateCertificateSettings')
  async update(
    @Input() { body }: RequestOf<'updateCertificateSettings'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'updateCertificateSettings'>> {
    // The setting is readable, so a key in the same file must not be stored.
    const caPem =
      typeof body.caPem === 'string' ? readCertificates('caPem', body.caPem).join('') : body.caPem;
    const { value, rev } = await this.writer.write(
      caller,
      {
        action: 'certificateSettings.update',
        target: { kind: 'certificateSettings' },
        detail: Object.keys(body).join(', '),
      },
      (tx) => updateCertificateSettings(tx, { ...body, caPem }),
    );
    return { rev, item: toSettingsView(value) };
  }
}

function toSettingsView({
  externalAccount,
  dnsProvider,
  ...rest
}: CertificateSettings): CertificateSettingsView {
  return defined({
    ...rest,
    externalAccount: externalAccount && { keyId: externalAccount.keyId },
    dnsProvider: dnsProvider && toProviderView(dnsProvider),
  });
}

function toProviderView(provider: DnsProvider): CertificateSettingsView['dnsProvider'] {
  if (provider.type === 'hook') {
    return provider;
  }
  const { secret: _secret, ...rest } = provider;
  return rest;
}
