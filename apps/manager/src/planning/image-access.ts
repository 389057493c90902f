import type { ControlPlane } from '@skep/controlplane';
import { limitConcurrency } from '@skep/io/concurrency';
import { errorMessage, isSwarmError } from '@skep/kernel';
import {
  imageIdPrefixOf,
  imageRepositoryOf,
  imagesOf,
  localImageNameOf,
  pinnedDigestOf,
  retainedSpecs,
  DEFAULT_PROJECT,
  type RegistryCredentials,
  type ServiceSpec,
} from '@skep/model';
import { admissionNotes } from '@skep/orchestrator/admin/projects/quota';
import {
  hasImageAccess,
  recordImageAccess,
  repositoryOf,
} from '@skep/orchestrator/features/services/image-access';
import { hasProjects, projectOf, type ReadTx, type WriteTx } from '@skep/store';

import { isAccessDenied, type RegistryQueries } from './registry-queries.ts';

const RESULTS_MAX = 10_000;
/** A large stack must stay below the limit of pending registry requests. */
const CONCURRENCY = 8;

/** An image that a project may use only if its registry confirms the access. */
interface Claim {
  /** The project and what the registry must confirm: the repository, or a digest that nodes have from another one. */
  readonly key: string;
  readonly project: string;
  readonly serviceId: string;
  readonly image: string;
  /** A node has pulled it, so a task would start without a request to the registry. */
  readonly isOnNodes: boolean;
}

/** Keeps a project from running a private image that nodes have pulled with the credentials of another. */
export class ImageAccess {
  readonly #controlPlane: ControlPlane;
  readonly #registries: RegistryQueries;
  /** The latest response for each claim. It passes from {@link check} to the transaction that follows. */
  readonly #results = new Map<string, { readonly error?: unknown }>();

  constructor(controlPlane: ControlPlane, registries: RegistryQueries) {
    this.#controlPlane = controlPlane;
    this.#registries = registries;
  }

  /** Sends a request for each repository that is new to the project of a spec. It never fails. */
  async check(specs: readonly ServiceSpec[], sent: RegistryCredentials | undefined): Promise<void> {
    const claims = specs.flatMap((spec) => {
      const { registry } = imageRepositoryOf(spec.task.container.image);
      return this.#claimsOf(spec).map((claim) => ({
        ...claim,
        credentials: imageRepositoryOf(claim.image).registry === registry ? sent : undefined,
      }));
    });
    const limit = limitConcurrency(CONCURRENCY);
    const groups = Map.groupBy(claims, ({ key }) => key);
    await Promise.all([...groups].map(([key, group]) => limit(() => this.#checkAny(key, group))));
    for (const key of this.#results.keys()) {
      if (this.#results.size <= RESULTS_MAX) {
        break;
      }
      this.#results.delete(key);
    }
  }

  /** Services of one repository can have different credentials and tags. One confirmation is enough. */
  async #checkAny(
    key: string,
    claims: readonly (Claim & { readonly credentials: RegistryCredentials | undefined })[],
  ): Promise<void> {
    let result: { readonly error?: unknown } = {};
    for (const { image, ...puller } of claims) {
      result = await this.#registries.assertReadable(image, puller).then(
        () => ({}),
        (error: unknown) => ({ error }),
      );
      if (!isAccessDenied(result.error) && !isSwarmError(result.error, 'not_found')) {
        break;
      }
    }
    this.#results.delete(key);
    this.#results.set(key, result);
  }

  /** Records the confirmed repositories of a spec, and passes the denied images to the admission of `tx`. */
  attest(tx: WriteTx, spec: ServiceSpec): void {
    const violations = this.#claimsOf(spec).flatMap((claim) => {
      const { key, project, image } = claim;
      const result = this.#results.get(key);
      if (result !== undefined && result.error === undefined) {
        recordImageAccess(tx, project, image);
        return [];
      }
      const cause = denialOf(claim, result?.error);
      const message = `${spec.name} uses the image ${image}, to which project ${project} has no access: ${cause ?? ''}`;
      return cause === undefined
        ? []
        : { rule: 'imageAccess', service: spec.name, path: 'task.container.image', value: image, message };
    });
    admissionNotes(tx).deniedImages.set(spec.name, violations);
  }

  /** Reads the committed state, because a transaction may already have written the spec. */
  #claimsOf({ name, task }: ServiceSpec): Claim[] {
    const { images } = this.#controlPlane;
    return this.#controlPlane.view((tx) => {
      const project = projectOf(tx, name);
      const service = tx.byName('service', name);
      const admitted = (service?.hasSafeDefaults === true ? retainedSpecs(service) : []).flatMap((spec) =>
        imagesOf(spec.task.container),
      );
      return (hasProjects(tx) ? imagesOf(task.container) : [])
        .filter((image) => !admitted.includes(image) && !images.isLocalOnly(tx, image))
        .flatMap((image) => {
          const sources = images.registrySourcesOf(tx, image);
          const subject = subjectOf(tx, project, image, sources);
          const claim = { project, serviceId: service?.id ?? '', image, isOnNodes: sources.length > 0 };
          return subject === undefined ? [] : { ...claim, key: `${project} ${subject}` };
        });
    });
  }
}

/** Returns what the registry must confirm. `sources` are the references under which nodes have pulled the image. */
function subjectOf(
  tx: ReadTx,
  project: string,
  image: string,
  sources: readonly string[],
): string | undefined {
  const isId = imageIdPrefixOf(image) !== undefined;
  const repository = repositoryOf(image);
  // A node finds an image by its digest or ID under any name.
  const isByContent = isId || pinnedDigestOf(image) !== undefined;
  if (isByContent && sources.length > 0 && !sources.some((source) => repositoryOf(source) === repository)) {
    return sources.some((source) => hasImageAccess(tx, project, source)) ? undefined : image;
  }
  const isBuilt = projectOf(tx, localImageNameOf(image)) !== DEFAULT_PROJECT;
  return isId || isBuilt || hasImageAccess(tx, project, image) ? undefined : repository;
}

/**
 * A failed request denies even an image that no node has, because another project may pull it later. Only a plan can
 * skip the request.
 */
function denialOf({ project, image, isOnNodes }: Claim, error: unknown): string | undefined {
  const { registry } = imageRepositoryOf(image);
  if (imageIdPrefixOf(image) !== undefined) {
    return 'specify an image from a registry by its name';
  }
  if (isAccessDenied(error)) {
    return `the registry ${registry} denied it; check the name, send credentials with --with-registry-auth, or ask an administrator to run "swarm registry login --share-with ${project} ${registry}"`;
  }
  if (error === undefined) {
    return isOnNodes ? `the registry ${registry} has not confirmed it yet` : undefined;
  }
  return `the registry ${registry} must confirm it once, and the request failed: ${errorMessage(error)}`;
}
