import { Inject, Injectable } from '@nestjs/common';
import { roleHolds, type FieldProblem } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import type { ImageProblems } from '@skep/controlplane/stacks';
import type { Clock } from '@skep/kernel';
import {
  imagesOf,
  qualifiedImage,
  taggedNameOf,
  type RegistryCredentials,
  type Service,
  type ServiceSpec,
} from '@skep/model';
import { withImage } from '@skep/orchestrator/features/services/service';
import { hasProjects, projectOf, type ReadTx, type WriteTx } from '@skep/store';

import {
  addedRegistries,
  isLoopbackRegistry,
  loopbackDeniedError,
  mayReachLoopback,
} from '../access/loopback.ts';
import { HostsService } from '../agents/hosts.service.ts';
import { CLOCK, UNFILTERED_CONTROL_PLANE } from '../core/tokens.ts';
import type { Caller } from '../request/request-context.ts';
import { ImageChecks } from './image-checks.ts';
import { ImageProvenance } from './image-provenance.ts';
import { RegistryQueries, queryNodeOf } from './registry-queries.ts';
import { VolumeChecks } from './volume-checks.ts';

const HIDDEN_MAX = 1000;

const imageOf = (spec: ServiceSpec): string => spec.task.container.image;

/** Pins locally built images to their digest when a service is written, so that all its tasks run the same image. */
@Injectable()
export class ImagePins {
  /** One instance for all plans and writes, because it caches the configs of images. */
  readonly volumes: VolumeChecks;
  readonly #checks: ImageChecks;
  /** The registry's image for each local build that hides one, as of the last plan or write with that build. */
  readonly #hidden = new Map<string, string>();

  constructor(
    @Inject(UNFILTERED_CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(HostsService) hosts: HostsService,
    @Inject(RegistryQueries) private readonly registries: RegistryQueries,
    @Inject(ImageProvenance) readonly provenance: ImageProvenance,
  ) {
    this.#checks = new ImageChecks(registries);
    this.volumes = new VolumeChecks(hosts);
  }

  /**
   * Returns the specs with the qualified names of the images that their project has built or uploaded.
   * @throws SwarmError `invalid_argument` for an image of another project.
   */
  async qualify(specs: readonly ServiceSpec[]): Promise<readonly ServiceSpec[]> {
    const { controlPlane } = this;
    if (!controlPlane.view(hasProjects)) {
      return specs;
    }
    await controlPlane.images.settle(
      controlPlane.view((tx) =>
        specs.flatMap(({ name, task }) =>
          imagesOf(task.container).map((image) => qualifiedImage(projectOf(tx, name), image)),
        ),
      ),
    );
    return controlPlane.view((tx) => specs.map((spec) => controlPlane.images.qualified(tx, spec)));
  }

  /**
   * Await this before the change: a new leader must first learn which images the nodes have.
   * @throws SwarmError `permission_denied` for a registry that the caller may not use, before any node contacts it.
   */
  async settle(
    given: readonly ServiceSpec[],
    caller: Caller,
    credentials?: RegistryCredentials,
  ): Promise<void> {
    const specs = await this.qualify(given);
    await this.#checkAddedRegistries(specs, caller);
    await Promise.all([
      this.controlPlane.images.settle(specs.map(imageOf)).then(() => this.#compareBuilds(specs)),
      this.volumes.prepare(specs),
    ]);
    await this.provenance.prepare(specs, { credentials });
  }

  /**
   * Does what `settle` does for a plan, and checks that new images exist, except those that the deploy builds.
   * @throws as `settle` does.
   */
  async review(
    given: readonly ServiceSpec[],
    caller: Caller,
    built: readonly string[] = [],
    resolveImage: 'changed' | 'never' = 'changed',
  ): Promise<ImageProblems> {
    const specs = await this.qualify(given);
    const isLocalOnly = resolveImage === 'never';
    await this.#checkAddedRegistries(specs, caller);
    // Viewers may request plans, but must not browse private repositories with the stored credentials.
    const mayQuery = roleHolds(caller.principal.role, 'service.write');
    const pulled =
      !isLocalOnly && mayQuery
        ? specs.filter((spec) => !built.includes(imageOf(spec).split('@')[0] ?? ''))
        : [];
    const [problems] = await Promise.all([
      this.controlPlane.images.settle(specs.map(imageOf)).then(() => this.#imageProblems(pulled)),
      this.volumes.prepare(specs),
    ]);
    await this.#compareBuilds(pulled);
    await this.provenance.prepare(mayQuery ? specs : [], { pulled });
    return problems;
  }

  /** @throws SwarmError `permission_denied`, for the field `path`, if the caller may not use one of the registries. */
  async checkRegistries(registries: readonly string[], { principal }: Caller, path: string): Promise<void> {
    const isAllowed = this.controlPlane.view((tx) => mayReachLoopback(tx, principal, this.clock.nowMs()));
    for (const registry of isAllowed ? [] : registries) {
      if (await isLoopbackRegistry(registry)) {
        throw this.controlPlane.view((tx) => loopbackDeniedError(tx, `the registry ${registry}`, path));
      }
    }
  }

  /**
   * Returns the spec with its image pinned. An unchanged reference is kept, so that scaling does not select another
   * build.
   * @throws SwarmError `failed_precondition` for an ambiguous name.
   */
  pinned(tx: WriteTx, given: ServiceSpec, before?: ServiceSpec): ServiceSpec {
    const spec = this.controlPlane.images.qualified(tx, given);
    const isUnchanged = before !== undefined && imageOf(before) === imageOf(spec);
    if (isUnchanged) {
      this.provenance.attest(tx, spec);
      return spec;
    }
    return withImage(spec, this.#resolve(tx, spec, before));
  }

  /** Returns the image of each service of a stack. A deploy resolves every name again. */
  ofStack(tx: WriteTx, specs: readonly ServiceSpec[]): ReadonlyMap<string, string> {
    return new Map(
      specs.map((spec) => [spec.name, this.#resolve(tx, spec, tx.byName('service', spec.name)?.spec)]),
    );
  }

  /** Returns a locally built image with the digest of its latest build. @throws as `pinned` does. */
  latestBuild(image: string): string | undefined {
    const pinned = this.controlPlane.view((tx) => this.controlPlane.images.pinned(tx, image));
    return pinned === image ? undefined : pinned;
  }

  /** Returns the image that a registry has under the tag of a local build, if it has another digest. It never fails. */
  async hiddenImage(image: string, service: Service | undefined): Promise<string | undefined> {
    const build = this.controlPlane.view((tx) => this.controlPlane.images.contestedBuild(tx, image, service));
    if (build === undefined) {
      return undefined;
    }
    const { tag } = build;
    const puller = { serviceId: service?.id ?? '' };
    // The check limits the wait for an unreachable registry, and caches the digest.
    const exists = (await this.#checks.check(tag, puller)) === undefined;
    const digest = exists ? await this.registries.digest(tag, puller).catch(() => undefined) : undefined;
    this.#hidden.delete(build.image);
    if (digest === undefined || build.image.endsWith(digest)) {
      return undefined;
    }
    if (this.#hidden.size >= HIDDEN_MAX) {
      this.#hidden.clear();
    }
    this.#hidden.set(build.image, `${tag}@${digest}`);
    return `${tag}@${digest}`;
  }

  /** Warns about a service that is pinned to a local build, if its tag has a newer build or another image in the registry. */
  outdatedBuild(tx: ReadTx, spec: ServiceSpec): FieldProblem[] {
    const image = imageOf(spec);
    const hidden = this.#hidden.get(image);
    const tag = taggedNameOf(image) ?? '';
    if (hidden !== undefined && this.controlPlane.images.sourceOf(tx, tag) === 'nodes') {
      const message =
        `${spec.name} runs a local build of ${tag}, but the registry has another image with this tag. ` +
        `To run the registry's image: swarm service update --image ${hidden} ${spec.name}`;
      return [{ path: 'task.container.image', code: 'hidden_image', message }];
    }
    const newer = this.controlPlane.images.newerBuildOf(tx, image);
    if (newer === undefined) {
      return [];
    }
    const message =
      `${spec.name} runs an older build of ${tag}; a newer build has this tag on ${newer.nodes.join(', ')}. ` +
      `To run it: swarm service update --image ${newer.image} ${spec.name}`;
    return [{ path: 'task.container.image', code: 'outdated_build', message }];
  }

  async #compareBuilds(specs: readonly ServiceSpec[]): Promise<void> {
    await Promise.all(
      specs.map(async (spec) => {
        const service = this.controlPlane.view((tx) => tx.byName('service', spec.name));
        if (service?.spec.task.container.image !== imageOf(spec)) {
          await this.hiddenImage(imageOf(spec), service);
        }
      }),
    );
  }

  #checkAddedRegistries(specs: readonly ServiceSpec[], caller: Caller): Promise<void> {
    const registries = this.controlPlane.view((tx) => addedRegistries(tx, specs));
    return this.checkRegistries(registries, caller, 'task.container.image');
  }

  /** Checks the changed images that no node has. Tasks can pull the others from a node. */
  async #imageProblems(specs: readonly ServiceSpec[]): Promise<ImageProblems> {
    const lookups = this.controlPlane.view((tx) =>
      specs.flatMap((spec) => {
        const image = imageOf(spec);
        const service = tx.byName('service', spec.name);
        const serviceId = service?.id ?? '';
        const isNeeded =
          service?.spec.task.container.image !== image &&
          this.controlPlane.images.sourceOf(tx, image) === 'unknown' &&
          queryNodeOf(tx, serviceId) !== undefined;
        return isNeeded ? [{ name: spec.name, image, serviceId, project: projectOf(tx, spec.name) }] : [];
      }),
    );
    const problems = await Promise.all(
      lookups.map(async ({ name, image, ...puller }) => {
        const problem = await this.#checks.check(image, puller);
        return problem === undefined ? [] : [[name, problem] as const];
      }),
    );
    return new Map(problems.flat());
  }

  #resolve(tx: WriteTx, spec: ServiceSpec, before: ServiceSpec | undefined): string {
    const image =
      this.provenance.pinned(tx, spec.name, imageOf(spec)) ??
      this.controlPlane.images.pinned(tx, imageOf(spec), before && imageOf(before));
    this.provenance.attest(tx, withImage(spec, image));
    return image;
  }
}
