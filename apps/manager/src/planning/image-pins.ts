import { Inject, Injectable } from '@nestjs/common';

import type { FieldProblem } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import type { Clock } from '@skep/kernel';
import type { ServiceSpec } from '@skep/model';
import { withImage } from '@skep/orchestrator/control/service';
import type { ReadTx } from '@skep/store';

import {
  addedRegistries,
  isLoopbackRegistry,
  loopbackDeniedError,
  mayReachLoopback,
} from '../access/loopback.ts';
import { HostsService } from '../agents/hosts.service.ts';
import { CLOCK, CONTROL_PLANE } from '../core/tokens.ts';
import type { Caller } from '../request/request-context.ts';
import { VolumeChecks } from './volume-checks.ts';

const imageOf = (spec: ServiceSpec): string => spec.task.container.image;

/** Pins locally built images to their digest when a service is written, so that all its tasks run the same image. */
@Injectable()
export class ImagePins {
  /** One instance for all plans and writes, because it caches the configs of images. */
  readonly volumes: VolumeChecks;

  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(HostsService) hosts: HostsService,
  ) {
    this.volumes = new VolumeChecks(hosts);
  }

  /**
   * Await this before the change: a new leader must first learn which images the nodes have.
   * @throws SwarmError `permission_denied` for a registry that the caller may not use, before any node contacts it.
   */
  async settle(
    specs: readonly ServiceSpec[],
    caller: Caller,
    purpose: 'plan' | 'write' = 'write',
  ): Promise<void> {
    await this.#checkRegistries(specs, caller);
    await Promise.all([
      this.controlPlane.images.settle(specs.map(imageOf)),
      this.volumes.prepare(specs, purpose),
    ]);
  }

  /**
   * Returns the spec with its image pinned. An unchanged reference is kept, so that scaling does not select another
   * build.
   * @throws SwarmError `failed_precondition` for an ambiguous name.
   */
  pinned(tx: ReadTx, spec: ServiceSpec, before?: ServiceSpec): ServiceSpec {
    const isUnchanged = before !== undefined && imageOf(before) === imageOf(spec);
    return isUnchanged ? spec : withImage(spec, this.#resolve(tx, spec, before));
  }

  /** Returns the image of each service of a stack. A deploy resolves every name again. */
  ofStack(tx: ReadTx, specs: readonly ServiceSpec[]): ReadonlyMap<string, string> {
    return new Map(
      specs.map((spec) => [spec.name, this.#resolve(tx, spec, tx.byName('service', spec.name)?.spec)]),
    );
  }

  /** Returns a locally built image with the digest of its latest build. @throws as `pinned` does. */
  latestBuild(image: string): string | undefined {
    const pinned = this.controlPlane.view((tx) => this.controlPlane.images.pinned(tx, image));
    return pinned === image ? undefined : pinned;
  }

  /** Warns about a service that is pinned to an older local build than the one that has its tag now. */
  outdatedBuild(tx: ReadTx, spec: ServiceSpec): FieldProblem[] {
    const image = imageOf(spec);
    const newer = this.controlPlane.images.newerBuildOf(tx, image);
    if (newer === undefined) {
      return [];
    }
    const message =
      `${spec.name} runs an older build of ${image.slice(0, image.indexOf('@'))}; a newer build has this tag on ${newer.nodes.join(', ')}. ` +
      `To run it: swarm service update --image ${newer.image} ${spec.name}`;
    return [{ path: 'task.container.image', code: 'outdated_build', message }];
  }

  async #checkRegistries(specs: readonly ServiceSpec[], { principal }: Caller): Promise<void> {
    const registries = this.controlPlane.view((tx) =>
      mayReachLoopback(tx, principal, this.clock.nowMs()) ? [] : addedRegistries(tx, specs),
    );
    for (const registry of registries) {
      if (await isLoopbackRegistry(registry)) {
        const what = `the registry ${registry}`;
        throw this.controlPlane.view((tx) => loopbackDeniedError(tx, what, 'task.container.image'));
      }
    }
  }

  #resolve(tx: ReadTx, spec: ServiceSpec, before: ServiceSpec | undefined): string {
    return this.controlPlane.images.pinned(tx, imageOf(spec), before && imageOf(before));
  }
}
