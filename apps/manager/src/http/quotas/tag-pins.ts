import { Inject, Injectable } from '@nestjs/common';
import type { ControlPlane } from '@skep/controlplane';
import { limitConcurrency } from '@skep/io/concurrency';
import { SwarmError, errorMessage } from '@skep/kernel';
import { pinnedDigestOf, type Service } from '@skep/model';
import { floatingTagsOf, pinFloatingTags } from '@skep/orchestrator/admin/projects/quota';
import { projectOf, type ReadTx, type WriteTx } from '@skep/store';

import { UNFILTERED_CONTROL_PLANE } from '../../core/tokens.ts';
import { RegistryQueries } from '../../planning/registry-queries.ts';

/** A large project must stay below the limit of pending registry requests. */
const CONCURRENCY = 8;

const servicesOf = (tx: ReadTx, project: string): Service[] =>
  tx
    .list('service')
    .filter(({ spec, pendingDelete }) => pendingDelete !== true && projectOf(tx, spec.name) === project);

/** Keeps the services of a project that gets signing keys from following their tags to unverified images. */
@Injectable()
export class TagPins {
  constructor(
    @Inject(UNFILTERED_CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(RegistryQueries) private readonly registries: RegistryQueries,
  ) {}

  /**
   * Resolves the tags that have no digest yet, and returns the change that pins them.
   * @throws SwarmError `failed_precondition` for a tag that cannot be resolved.
   */
  async prepare(project: string): Promise<(tx: WriteTx) => void> {
    const floating = this.controlPlane.view((tx) =>
      servicesOf(tx, project).flatMap((service) =>
        floatingTagsOf(tx, service).map(({ tag }) => ({ service, tag })),
      ),
    );
    const limit = limitConcurrency(CONCURRENCY);
    const digests = new Map<string, string | undefined>();
    await Promise.all(
      floating.map(({ service, tag }) =>
        limit(async () => {
          digests.set(`${service.id} ${tag}`, await this.#resolve(service, tag));
        }),
      ),
    );
    return (tx) => {
      for (const service of servicesOf(tx, project)) {
        pinFloatingTags(tx, service, (tag) => {
          if (!digests.has(`${service.id} ${tag}`)) {
            throw new SwarmError('version_conflict', `${service.spec.name} has changed meanwhile; try again`);
          }
          return digests.get(`${service.id} ${tag}`);
        });
      }
    };
  }

  /** Returns undefined for an image that was built in the cluster, which no registry can replace. */
  async #resolve({ id, spec }: Service, tag: string): Promise<string | undefined> {
    const { controlPlane } = this;
    if (controlPlane.view((tx) => controlPlane.images.isLocalOnly(tx, tag))) {
      return undefined;
    }
    // What the nodes have pulled is what ran.
    const sources = controlPlane.view((tx) => controlPlane.images.registrySourcesOf(tx, tag));
    const [pulled, ...others] = new Set(sources.map((source) => pinnedDigestOf(source)));
    if (pulled !== undefined && others.length === 0) {
      return pulled;
    }
    return this.registries.digest(tag, { serviceId: id }).catch((cause: unknown) => {
      throw new SwarmError(
        'failed_precondition',
        `signing keys need a digest for the image ${tag} of ${spec.name}: ${errorMessage(cause)}; try again, or specify that image by digest`,
        { cause },
      );
    });
  }
}
