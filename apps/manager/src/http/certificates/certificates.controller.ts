import { Controller, Inject } from '@nestjs/common';
import type { CertificateView, RequestOf, ResponseOf } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { lacksIntermediates, readBundle } from '@skep/controlplane/certificates';
import { SwarmError, defined, type Clock } from '@skep/kernel';
import type { Certificate } from '@skep/model';
import { certificateConfigOf, certificateUsage } from '@skep/orchestrator';
import {
  removeCertificate,
  renewCertificate,
  resolveCertificate,
  uploadCertificate,
} from '@skep/orchestrator/features/certificates/certificate';

import { Writer } from '../../audit/writer.ts';
import { CLOCK, CONTROL_PLANE } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import { toPage } from '../../request/list.ts';
import type { Caller } from '../../request/request-context.ts';
import { toCertificateView } from '../../views/certificate-view.ts';

/** REST endpoints for the TLS certificates of domains. No response contains a private key. */
@Controller()
export class CertificatesController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {}

  @Handles('listCertificates')
  list(@Input() { query }: RequestOf<'listCertificates'>): ResponseOf<'listCertificates'> {
    return this.controlPlane.view((tx) => {
      const page = toPage(tx.list('certificate'), query, ({ id, name }) => ({ id, name }));
      const usage = certificateUsage(tx, this.clock.nowMs());
      const items = page.items.map((each) => toCertificateView(each, this.clock.nowMs(), usage.get(each.id)));
      return { ...page, items, rev: tx.logIndex };
    });
  }

  @Handles('getCertificate')
  get(@Input() { params }: RequestOf<'getCertificate'>): ResponseOf<'getCertificate'> {
    const certificate = this.controlPlane.view((tx) => resolveCertificate(tx, params.certificate));
    return defined({ ...this.viewOf(certificate), chainPem: certificate.bundle?.chainPem });
  }

  @Handles('getCertificateAuthority')
  authority(): ResponseOf<'getCertificateAuthority'> {
    const { internalCa } = this.controlPlane.view(certificateConfigOf);
    if (internalCa === undefined) {
      throw new SwarmError(
        'not_found',
        'the internal CA does not exist yet; it is created for the first private domain, such as app.internal',
      );
    }
    return { certificatePem: internalCa.certificatePem };
  }

  @Handles('uploadCertificate')
  async upload(
    @Input() { body }: RequestOf<'uploadCertificate'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'uploadCertificate'>> {
    const bundle = readBundle(body, this.clock.nowMs());
    const { value, rev } = await this.writer.write(
      caller,
      { action: 'certificate.upload', target: targetOf, detail: bundle.hosts.join(', ') },
      (tx) => uploadCertificate(tx, body.name, bundle),
    );
    const item = this.viewOf({ ...value, version: rev });
    const warnings = [
      ...(lacksIntermediates(bundle)
        ? [
            `The chain has no intermediate certificates. Clients reject it unless they trust ${bundle.issuer} directly.`,
          ]
        : []),
      ...(item.usedBy === undefined
        ? [
            'No domain uses this certificate: none matches it, or another uploaded certificate takes precedence.',
          ]
        : []),
    ];
    return { rev, item, ...(warnings.length > 0 ? { warnings } : {}) };
  }

  @Handles('renewCertificate')
  async renew(
    @Input() { params }: RequestOf<'renewCertificate'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'renewCertificate'>> {
    const { value, rev } = await this.writer.write(
      caller,
      { action: 'certificate.renew', target: targetOf },
      (tx) => renewCertificate(tx, params.certificate),
    );
    return { rev, item: this.viewOf({ ...value, version: rev }) };
  }

  @Handles('removeCertificate')
  async remove(
    @Input() { params }: RequestOf<'removeCertificate'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'removeCertificate'>> {
    const { rev } = await this.writer.write(
      caller,
      { action: 'certificate.remove', target: targetOf },
      (tx) => removeCertificate(tx, params.certificate),
    );
    return { rev };
  }

  private viewOf(certificate: Certificate): CertificateView {
    const usedBy = this.controlPlane
      .view((tx) => certificateUsage(tx, this.clock.nowMs()))
      .get(certificate.id);
    return toCertificateView(certificate, this.clock.nowMs(), usedBy);
  }
}

function targetOf({ id, name }: Certificate): { kind: string; id: string; name: string } {
  return { kind: 'certificate', id, name };
}
