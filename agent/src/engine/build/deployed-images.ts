import { z } from 'zod';

import { SwarmError, errorMessage, isDeepEqual } from '@skep/kernel';
import type { StoredImage } from '@skep/oci';

import type { InputKeys } from './input-keys.ts';
import type { Build } from './session/build.ts';

/** The field of the image configuration that has the {@link InputKeys}. */
const FIELD = 'skep.build.inputs.v1';
const configSchema = z.looseObject({
  [FIELD]: z.object({ inputs: z.string(), bases: z.string() }).optional(),
});

/** The images that a stack runs. Its build returns one of them if it can, because a new digest restarts tasks. */
export class DeployedImages {
  readonly #build: Build;
  readonly #keys: InputKeys;
  readonly #found: { readonly image: StoredImage; readonly config: object }[] = [];

  constructor(build: Build, keys: InputKeys) {
    this.#build = build;
    this.#keys = keys;
  }

  /** The fields by which a later build recognizes the new image. */
  get configFields(): object {
    return { [FIELD]: this.#keys };
  }

  /** Returns the first image that was built from the same inputs. It is pulled from other nodes if necessary. */
  async findByInputs(): Promise<StoredImage | undefined> {
    const { context, request, progress, signal } = this.#build;
    const { deployedImages = [], noCache = false, pull = false } = request;
    for (const reference of noCache ? [] : deployedImages) {
      try {
        const image = await this.#obtain(reference);
        const text = (await context.images.content.readDocument(image.id)).toString();
        const { [FIELD]: keys, ...config } = configSchema.parse(JSON.parse(text));
        if (keys?.inputs === this.#keys.inputs && (!pull || keys.bases === this.#keys.bases)) {
          return image;
        }
        this.#found.push({ image, config });
      } catch (error: unknown) {
        signal.throwIfAborted();
        await progress.warn(`the deployed image ${reference} cannot be reused: ${errorMessage(error)}`);
      }
    }
    return undefined;
  }

  /** Returns the image that equals a new one except for its keys. Other inputs can give the same layers, and an image may have no keys. */
  findByConfig(text: string): StoredImage | undefined {
    const { [FIELD]: _keys, ...config } = configSchema.parse(JSON.parse(text));
    return this.#found.find((each) => isDeepEqual(each.config, config))?.image;
  }

  async #obtain(reference: string): Promise<StoredImage> {
    const { context, exchange, workspace, signal } = this.#build;
    const missing = new SwarmError('not_found', 'no reachable node has it');
    let image = context.images.findManifest(reference.slice(reference.indexOf('@') + 1));
    if (image === undefined) {
      if (exchange.cluster === undefined) {
        throw missing;
      }
      image = context.images.get(
        (await exchange.cluster.pullFromPeers(reference, { signal }, missing)).imageId,
      );
    }
    workspace.pin(image.id);
    return image;
  }
}
