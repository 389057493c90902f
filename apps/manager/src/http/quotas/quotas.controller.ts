import { hash } from 'node:crypto';

import { Controller, Inject } from '@nestjs/common';
import type { QuotaView, RequestOf, ResponseOf } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { fieldChanges, summarize } from '@skep/controlplane/audit';
import { SwarmError, encodeCbor } from '@skep/kernel';
import type { ProjectQuota } from '@skep/model';
import { quotaStatusOf, setProjectQuota } from '@skep/orchestrator/admin/projects/quota';
import { requireProject } from '@skep/orchestrator/core/commands/find-project';
import type { ReadTx } from '@skep/store';

import { Writer } from '../../audit/writer.ts';
import { CONTROL_PLANE } from '../../core/tokens.ts';
import { isSigningKey } from '../../planning/cosign.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';
import { TagPins } from './tag-pins.ts';

const VIOLATIONS_MAX = 100;

function viewOf(tx: ReadTx, project: string): QuotaView {
  requireProject(tx, project);
  const { quota, usage, violations } = quotaStatusOf(tx, project);
  return {
    project,
    quota,
    etag: hash('sha256', encodeCbor(quota)).slice(0, 16),
    usage,
    violations: violations.slice(0, VIOLATIONS_MAX),
  };
}

function assertSigningKeys({ signingKeys = [] }: ProjectQuota): void {
  const index = signingKeys.findIndex((key) => !isSigningKey(key));
  if (index !== -1) {
    const message = `signing key ${String(index + 1)} is not an ECDSA P-256 or RSA public key; use the file cosign.pub of "cosign generate-key-pair"`;
    const fields = [{ path: `quota.signingKeys[${String(index)}]`, code: 'invalid', message }];
    throw new SwarmError('invalid_argument', message, { fields });
  }
}

@Controller()
export class QuotasController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(TagPins) private readonly tags: TagPins,
  ) {}

  @Handles('getProjectQuota')
  get(@Input() { params }: RequestOf<'getProjectQuota'>): ResponseOf<'getProjectQuota'> {
    return this.controlPlane.view((tx) => viewOf(tx, params.project));
  }

  @Handles('setProjectQuota')
  async set(
    @Input() { params: { project }, body: { quota, etag } }: RequestOf<'setProjectQuota'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'setProjectQuota'>> {
    assertSigningKeys(quota);
    const pinTags = quota.signingKeys === undefined ? undefined : await this.tags.prepare(project);
    const { rev, value } = await this.writer.write<{ readonly before: QuotaView; readonly after: QuotaView }>(
      caller,
      {
        action: 'projectQuota.set',
        target: { kind: 'project', id: project, name: project },
        detail: ({ before }) => summarize(fieldChanges(before.quota, quota)),
      },
      (tx) => {
        const before = viewOf(tx, project);
        if (etag !== undefined && etag !== before.etag) {
          throw new SwarmError(
            'version_conflict',
            `the quota of project ${project} has changed since it was read; try again`,
          );
        }
        pinTags?.(tx);
        setProjectQuota(tx, project, quota);
        return { before, after: viewOf(tx, project) };
      },
    );
    return { rev, item: value.after };
  }
}
