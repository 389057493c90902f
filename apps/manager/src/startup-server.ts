import { randomUUID } from 'node:crypto';
import { chmodSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { dirname, join } from 'node:path';

import type { Logger } from 'pino';

import { PROBLEM_MEDIA_TYPE, toProblem } from '@skep/contract';
import { isLocked, openBackup, readSavedCluster, unlockDirectory } from '@skep/controlplane';
import { SwarmError, isSwarmError, tryParseJson, stringAt } from '@skep/kernel';
import { BackupDestinationSpec } from '@skep/model';

type OpenedBackup = Awaited<ReturnType<typeof openBackup>> & {
  readonly source: BackupDestinationSpec | undefined;
};

const KEY_BYTES_MAX = 4096;
/** The destination of a restore can include 64 KiB of CA certificates. */
const HEADER_BYTES_MAX = 128 * 1024;
const BACKUP_BYTES_MAX = 2 * 1024 ** 3;

/** Docker's message, which clients match on. */
const LOCKED =
  'Swarm is encrypted and needs to be unlocked before it can be used. Please use "docker swarm unlock" to unlock it.';
const RESTORING = 'this manager is waiting for a backup to restore: swarm restore <file>';

export interface StartupServerOptions {
  readonly socketPath: string;
  readonly raftDir: string;
  readonly logger: Logger;
}

/**
 * Listens on the local socket while the manager is locked or waits for a backup. Keys and passphrases arrive over the
 * socket, so that they never appear in a file, an argument or the environment. Any other request fails with an error
 * that names what is missing.
 */
export class StartupServer {
  readonly #options: StartupServerOptions;

  constructor(options: StartupServerOptions) {
    this.#options = options;
  }

  /** Waits for the unlock key and returns the key-encryption key. Returns undefined if the manager is not locked. */
  async waitForUnlock(): Promise<Uint8Array | undefined> {
    const { raftDir, logger } = this.#options;
    if (!isLocked(raftDir)) {
      rmSync(this.#marker, { force: true });
      return undefined;
    }
    writeFileSync(this.#marker, '');
    logger.warn('manager is locked; waiting for the unlock key');
    const key = await this.#wait('/unlock', LOCKED, async (request) => {
      const body = tryParseJson((await readBody(request, KEY_BYTES_MAX)).toString());
      return { value: unlockDirectory(raftDir, stringAt(body, 'key') ?? ''), reply: {} };
    });
    rmSync(this.#marker, { force: true });
    logger.info('manager unlocked');
    return key;
  }

  /**
   * Waits for the backup to restore. The request has the file as its body and the passphrase in a header. The response
   * names the cluster's VXLAN port, which swarmd checks.
   */
  waitForBackup(): Promise<OpenedBackup> {
    return this.#wait('/restore', RESTORING, async (request) => {
      const passphrase = request.headers['x-skep-passphrase'];
      const file = await readBody(request, BACKUP_BYTES_MAX);
      const source = parseDestination(request.headers['x-skep-destination']?.toString());
      const backup = await openBackup(file, Buffer.from(String(passphrase ?? ''), 'base64').toString());
      return {
        value: { ...backup, source },
        reply: { dataPathPort: readSavedCluster(backup.data).dataPathPort },
      };
    });
  }

  /** The file that marks the manager as locked for swarmd, which may restart in the meantime. */
  get #marker(): string {
    return join(dirname(this.#options.socketPath), 'locked');
  }

  /** Serves one path until a request to it succeeds. */
  #wait<T>(
    path: string,
    message: string,
    handle: (request: IncomingMessage) => Promise<{ value: T; reply: object }>,
  ): Promise<T> {
    const { socketPath } = this.#options;
    return new Promise((resolve, reject) => {
      const server = createServer({ maxHeaderSize: HEADER_BYTES_MAX }, (request, response) => {
        if (request.method !== 'POST' || request.url !== path) {
          sendProblem(response, new SwarmError('unavailable', message, { details: { isLocked: true } }));
          return;
        }
        handle(request).then(
          ({ value, reply }) => {
            // Before the response: swarmd takes the next successful connection as a sign that the API is ready.
            server.close(() => {
              resolve(value);
            });
            response.writeHead(200, { connection: 'close' }).end(JSON.stringify(reply), () => {
              server.closeAllConnections();
            });
          },
          (error: unknown) => {
            this.#options.logger.warn({ err: error }, 'rejected an unlock or restore request');
            sendProblem(response, error);
          },
        );
      });
      server.requestTimeout = 0;
      server.once('error', reject);
      rmSync(socketPath, { force: true });
      server.listen(socketPath, () => {
        chmodSync(socketPath, 0o600);
      });
    });
  }
}

function parseDestination(header: string | undefined): BackupDestinationSpec | undefined {
  if (header === undefined) {
    return undefined;
  }
  const { data } = BackupDestinationSpec.safeParse(tryParseJson(Buffer.from(header, 'base64').toString()));
  if (data === undefined) {
    throw new SwarmError(
      'invalid_argument',
      'x-skep-destination: must be a backup destination, as JSON in base64',
    );
  }
  return data;
}

async function readBody(request: IncomingMessage, bytesMax: number): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of request as AsyncIterable<Buffer>) {
    size += chunk.length;
    if (size > bytesMax) {
      throw new SwarmError('too_large', `the request body exceeds ${String(bytesMax)} bytes`);
    }
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

function sendProblem(response: ServerResponse, thrown: unknown): void {
  const error = isSwarmError(thrown)
    ? thrown
    : new SwarmError('invalid_argument', 'invalid request body', { cause: thrown });
  const problem = toProblem(error, { requestId: randomUUID(), instance: response.req.url ?? '' });
  response.writeHead(problem.status, { 'content-type': PROBLEM_MEDIA_TYPE });
  response.end(JSON.stringify(problem));
}
