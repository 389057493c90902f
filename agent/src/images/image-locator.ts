import { isSwarmError } from '@skep/kernel';
import type { RpcClient, RpcConnection, RpcRequest, RpcResponse } from '@skep/wire';

/** A connection for image calls to the leader. A registry pull lease lasts until it is closed. */
export class ImageLocator {
  readonly #connection: RpcConnection;

  constructor(client: RpcClient) {
    this.#connection = client.connect();
  }

  /**
   * Returns undefined if the leader is unreachable or failing: the node then uses the registry.
   * @throws SwarmError for the user, with a reason `image.*`: the name is ambiguous, or the image is gone.
   */
  async call<N extends 'findImage' | 'resolveImage' | 'spareImages'>(
    name: N,
    request: RpcRequest<N>,
  ): Promise<RpcResponse<N> | undefined> {
    try {
      return await this.#connection.call(name, request);
    } catch (error) {
      if (isSwarmError(error) && String(error.details['reason']).startsWith('image.')) {
        throw error;
      }
      return undefined;
    }
  }

  close(): void {
    this.#connection.close();
  }
}
