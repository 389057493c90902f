import { Controller, Inject } from '@nestjs/common';
import type { CertificateSettingsView, RequestOf, ResponseOf } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { dnsProgramOf, readCertificates, type CertificateNetwork } from '@skep/controlplane/certificates';
import { defined, type Clock } from '@skep/kernel';
import type { CertificateSettings, DnsProvider } from '@skep/model';
import { certificateConfigOf } from '@skep/orchestrator';
import { updateCertificateSettings } from '@skep/orchestrator/features/certificates/certificate';

import { HostsService } from '../../agents/hosts.service.ts';
import { Writer } from '../../audit/writer.ts';
import { CERTIFICATE_NETWORK, CLOCK, CONTROL_PLANE } from '../../core/tokens.ts';
import { BackgroundProbe } from '../../health/background-probe.ts';
import { FindingsService } from '../../health/findings.service.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';

/** Below the 30 s for which a follower waits for the leader. */
const TEST_TIMEOUT_MS = 25_000;

/** REST endpoints for the settings of automatic certificates. */
@Controller()
export class CertificateSettingsController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(HostsService) private readonly hosts: HostsService,
    @Inject(CERTIFICATE_NETWORK) private readonly network: CertificateNetwork,
    @Inject(FindingsService) findings: FindingsService,
    @Inject(CLOCK) clock: Clock,
  ) {
    const probe = new BackgroundProbe(clock, () => this.getDnsProgram());
    findings.addSource(() => {
      const { dnsProvider } = controlPlane.view(certificateConfigOf).settings;
      return { dnsProgram: probe.read(controlPlane.status().isLeader ? dnsProvider : undefined) };
    });
  }

  @Handles('getCertificateSettings')
  get(): ResponseOf<'getCertificateSettings'> {
    return toSettingsView(this.controlPlane.view(certificateConfigOf).settings);
  }

  @Handles('getDnsProgram')
  async getDnsProgram(): Promise<ResponseOf<'getDnsProgram'>> {
    const { dnsProvider } = this.controlPlane.view(certificateConfigOf).settings;
    if (dnsProvider === undefined) {
      return { managers: [], missing: [] };
    }
    const program = dnsProgramOf(dnsProvider);
    const ids = this.controlPlane.view((tx) =>
      tx.list('node').flatMap(({ id, spec }) => (spec.role === 'manager' ? id : [])),
    );
    const { responses, missing } = await this.hosts.queryAll(ids, {
      ask: 'hasProgram',
      names: program.names,
    });
    return {
      program,
      managers: responses.map(({ at, response }) => ({ ...at, isInstalled: response })),
      missing,
    };
  }

  @Handles('updateCertificateSettings')
  async update(
    @Input() { body }: RequestOf<'updateCertificateSettings'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'updateCertificateSettings'>> {
    // The setting is readable, so a key in the same file must not be stored.
    const caPem =
      typeof body.caPem === 'string' ? readCertificates('caPem', body.caPem).join('') : body.caPem;
    if (body.dnsProvider?.type === 'api') {
      const { settings } = this.controlPlane.view(certificateConfigOf);
      const { resolvers = settings.resolvers } = body;
      await this.network.testDnsApi(body.dnsProvider, {
        settings: { ...settings, resolvers: resolvers ?? [] },
        signal: AbortSignal.timeout(TEST_TIMEOUT_MS),
      });
    }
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
    ...(dnsProvider && toProviderView(dnsProvider)),
  });
}

function toProviderView(provider: DnsProvider): Pick<CertificateSettingsView, 'dnsProvider' | 'dnsApi'> {
  if (provider.type === 'api') {
    return { dnsApi: { name: provider.name, testDomain: provider.testDomain } };
  }
  if (provider.type === 'hook') {
    return { dnsProvider: provider };
  }
  const { secret: _secret, ...rest } = provider;
  return { dnsProvider: rest };
}
