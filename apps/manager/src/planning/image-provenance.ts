import { Inject, Injectable } from '@nestjs/common';
import type { ControlPlane } from '@skep/controlplane';
import { defined, errorMessage } from '@skep/kernel';
import {
  LOCAL_IMAGES,
  imagesOf,
  liveSpecs,
  pinnedDigestOf,
  taggedNameOf,
  type RegistryCredentials,
  type ServiceSpec,
} from '@skep/model';
import {
  admissionNotes,
  isFromRegistries,
  quotaOfName,
  type ImageFacts,
} from '@skep/orchestrator/admin/projects/quota';
import { projectOf, type ReadTx, type WriteTx } from '@skep/store';

import { UNFILTERED_CONTROL_PLANE } from '../core/tokens.ts';
import { findSigningKey } from './cosign.ts';
import { ImageAccess } from './image-access.ts';
import { RegistryQueries, accessDeniedMessage, isAccessDenied, type Puller } from './registry-queries.ts';

const RESULTS_MAX = 10_000;

interface PrepareOptions {
  readonly pulled?: readonly ServiceSpec[];
  /** They were sent with the request, for the image of the service. */
  readonly credentials?: RegistryCredentials | undefined;
}

interface Verification extends ImageFacts {
  /** The reference with the digest that was verified. */
  readonly pinned?: string;
}

/**
 * Finds out where images come from, for the quotas that restrict registries or require signatures. A node downloads the
 * signatures, and the leader verifies them.
 */
@Injectable()
export class ImageProvenance {
  /** The latest result by project and image. It passes from {@link prepare} to the transaction that follows. */
  readonly #results = new Map<string, Verification>();
  readonly #access: ImageAccess;

  constructor(
    @Inject(UNFILTERED_CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(RegistryQueries) private readonly registries: RegistryQueries,
  ) {
    this.#access = new ImageAccess(controlPlane, registries);
  }

  /**
   * Checks the access to the new images of these specs, or only of those that are `pulled`, and verifies their signatures. It
   * never fails: admission reports the result.
   */
  async prepare(
    specs: readonly ServiceSpec[],
    { pulled = specs, credentials }: PrepareOptions = {},
  ): Promise<void> {
    await this.#access.check(pulled, credentials);
    // One at a time, because a large stack would exceed the limit of pending registry requests.
    for (const { name, task } of specs) {
      for (const image of imagesOf(task.container)) {
        await this.verify(name, image);
      }
    }
  }

  /** Verifies the signature of one image of a service, if its project requires that. */
  async verify(serviceName: string, image: string): Promise<Verification | undefined> {
    const request = this.controlPlane.view((tx) => {
      const { signingKeys: keys, registries } = quotaOfName(tx, serviceName) ?? {};
      if (keys === undefined || this.#isAllowedBuild(tx, serviceName, image)) {
        return undefined;
      }
      const service = tx.byName('service', serviceName);
      const known = (service ? liveSpecs(service) : []).flatMap(({ task }) => imagesOf(task.container));
      const isKnown = pinnedDigestOf(image) !== undefined && known.includes(image);
      return isKnown || (registries !== undefined && !isFromRegistries(image, registries))
        ? undefined
        : { keys, serviceId: service?.id ?? '', project: projectOf(tx, serviceName) };
    });
    if (request === undefined) {
      return undefined;
    }
    const result = await this.#verify(image, request);
    for (const each of new Set([image, result.pinned ?? image])) {
      this.#results.delete(`${request.project} ${each}`);
      this.#results.set(`${request.project} ${each}`, result);
    }
    for (const key of this.#results.keys()) {
      if (this.#results.size <= RESULTS_MAX) {
        break;
      }
      this.#results.delete(key);
    }
    return result;
  }

  /** Returns an image with its verified digest, so that a tag that moves later changes nothing. */
  pinned(tx: ReadTx, serviceName: string, image: string): string | undefined {
    return quotaOfName(tx, serviceName)?.signingKeys === undefined ||
      this.#isAllowedBuild(tx, serviceName, image)
      ? undefined
      : (this.#resultOf(tx, serviceName, image)?.pinned ?? image);
  }

  /** Passes what is known about the images of a spec to the admission of `tx`. */
  attest(tx: WriteTx, spec: ServiceSpec): void {
    const { name, task } = spec;
    this.#access.attest(tx, spec);
    const { registries, signingKeys } = quotaOfName(tx, name) ?? {};
    if (registries === undefined && signingKeys === undefined) {
      return;
    }
    const { images } = admissionNotes(tx);
    for (const image of imagesOf(task.container)) {
      const isLocal = this.controlPlane.images.isLocalOnly(tx, image) || undefined;
      images.set(image, {
        ...images.get(image),
        ...this.#resultOf(tx, name, image),
        ...defined({ isLocal }),
      });
    }
  }

  #resultOf(tx: ReadTx, serviceName: string, image: string): Verification | undefined {
    return this.#results.get(`${projectOf(tx, serviceName)} ${image}`);
  }

  #isAllowedBuild(tx: ReadTx, serviceName: string, image: string): boolean {
    return (
      quotaOfName(tx, serviceName)?.registries?.includes(LOCAL_IMAGES) === true &&
      this.controlPlane.images.isLocalOnly(tx, image)
    );
  }

  async #verify(
    image: string,
    { keys, ...puller }: Puller & { readonly keys: readonly string[] },
  ): Promise<Verification> {
    try {
      const found = await this.registries.signatures(image, puller);
      const digest = pinnedDigestOf(image) ?? found.digest;
      const signedBy = findSigningKey({ ...found, digest }, keys);
      if (signedBy !== undefined) {
        return {
          signedBy,
          pinned: image.includes('@') ? image : `${taggedNameOf(image) ?? image}@${digest}`,
        };
      }
      const problem =
        found.signatures.length === 0 ? 'has no signature' : 'is not signed with a key of the project';
      return { signatureError: `${digest} ${problem}; sign it with "cosign sign --key"` };
    } catch (error: unknown) {
      const cause = isAccessDenied(error) ? accessDeniedMessage(image) : errorMessage(error);
      return { signatureError: `failed to read its signatures: ${cause}` };
    }
  }
}
