import type { Duplex, Readable } from 'node:stream';

import {
  GRPC,
  GrpcClient,
  SESSION,
  isGrpcError,
  openTunnel,
  receiveFiles,
  type GrpcMetadata,
  type GrpcRequest,
  type ReceivedFile,
} from '@skep/buildkit';

import type { RegistryCredentials } from '../../engine/api/image-api.ts';

export const SHARED_KEY_HEADER = 'x-docker-expose-session-sharedkey';

/** A BuildKit session: the daemon calls the client for its files, secrets, credentials and SSH agents. */
export class ClientSession {
  readonly id: string;
  /** The same for all sessions of a client in one project directory. */
  readonly sharedKey: string;
  readonly #client: GrpcClient;

  constructor(id: string, connection: Duplex, sharedKey = '') {
    this.sharedKey = sharedKey;
    this.id = id;
    this.#client = new GrpcClient(connection);
  }

  /** Aborts when the client disconnects. */
  get signal(): AbortSignal {
    return this.#client.signal;
  }

  close(): void {
    this.#client.close();
  }

  /** Receives the files under `paths` (default: all) of a client directory, except those that match `excluded`. */
  files(
    directory: string,
    filter: { readonly paths?: readonly string[]; readonly excluded?: readonly string[] },
    signal: AbortSignal,
    select?: Parameters<typeof receiveFiles>[1],
  ): AsyncGenerator<ReceivedFile, void, undefined> {
    const metadata: GrpcMetadata = {
      'dir-name': [directory],
      followpaths: filter.paths ?? [],
      'exclude-patterns': filter.excluded ?? [],
    };
    return receiveFiles(
      this.#client.open('/moby.filesync.v1.FileSync/DiffCopy', { metadata, signal }),
      select,
    );
  }

  /** Streams an archive from the client, such as its standard input. */
  upload(path: string, signal: AbortSignal): Readable {
    const metadata = { urlhost: ['buildkit-session'], urlpath: [path] };
    return openTunnel(this.#client.open('/moby.upload.v1.Upload/Pull', { metadata, signal })).end();
  }

  /** Opens a stream to send a result to the client. `exporter` is an index into the Solve request's exporters. */
  saveFiles(exporter: number, signal: AbortSignal): GrpcRequest {
    const metadata = { 'buildkit-attachable-exporter-id': [String(exporter)] };
    return this.#client.open('/moby.filesync.v1.FileSend/DiffCopy', { metadata, signal });
  }

  /** Returns undefined if the client has no such secret. */
  async secret(id: string): Promise<Uint8Array | undefined> {
    const request = SESSION.idRequest.encode({ id });
    const response = await this.#callOptional('/moby.buildkit.secrets.v1.Secrets/GetSecret', request);
    return response === undefined ? undefined : SESSION.secret.decode(response).data;
  }

  /** Returns a function that connects to the client's ssh-agent, or undefined if there is none with this ID. */
  async sshAgent(id: string): Promise<(() => Duplex) | undefined> {
    const request = SESSION.idRequest.encode({ id });
    const response = await this.#callOptional('/moby.sshforward.v1.SSH/CheckAgent', request).catch(
      (error: unknown) => {
        // Clients report a missing agent without a specific code.
        if (isGrpcError(error, GRPC.unknown)) {
          return undefined;
        }
        throw error;
      },
    );
    return response === undefined
      ? undefined
      : () =>
          openTunnel(
            this.#client.open('/moby.sshforward.v1.SSH/ForwardAgent', {
              metadata: { 'buildkit.ssh.id': [id] },
            }),
          );
  }

  async credentials(host: string): Promise<RegistryCredentials | undefined> {
    const response = await this.#callOptional(
      '/moby.filesync.v1.Auth/Credentials',
      SESSION.hostRequest.encode({ host }),
    );
    const { username, secret } = SESSION.credentials.decode(response ?? new Uint8Array());
    if (secret === '') {
      return undefined;
    }
    return username === '' ? { identityToken: secret } : { username, password: secret };
  }

  /** Makes a unary call. Returns undefined if the item is not found or the client does not implement the service. */
  async #callOptional(path: string, request: Uint8Array): Promise<Uint8Array | undefined> {
    try {
      return await this.#client.unary(path, request);
    } catch (error) {
      if (isGrpcError(error, GRPC.notFound) || isGrpcError(error, GRPC.unimplemented)) {
        return undefined;
      }
      throw error;
    }
  }
}
