import { SwarmError, errorMessage } from '@skep/kernel';

import type { SocketAddress } from '../postgres-address.ts';
import { assertSpaceToConvert, convert, type Conversion } from './conversion.ts';
import { discardStaged, readDirectoryState, stage, switchToStaged } from './data-directory.ts';
import { findInstallations, type Installation } from './installations.ts';
import { nextStep } from './next-step.ts';
import { PostgresProcess, type PostgresOptions } from './postgres-process.ts';
import { stopPostmaster } from './postmaster.ts';

export interface EmbeddedOptions extends PostgresOptions {
  /** The default is the result of {@link findInstallations} at each start. */
  readonly installations?: readonly Installation[];
}

/** A conversion reads and writes the complete history, so it is not repeated at every attempt to start. */
const CONVERSION_RETRY_MS = 3_600_000;

/** The manager's own PostgreSQL server. Creates its data, or converts it to the installed major version, and runs it. */
export class EmbeddedServer {
  readonly #options: EmbeddedOptions;
  readonly #process: PostgresProcess;
  #failure: { readonly error: SwarmError; readonly retryAtMs: number } | undefined;

  constructor(options: EmbeddedOptions) {
    this.#options = options;
    this.#process = new PostgresProcess(options);
  }

  get address(): SocketAddress {
    return this.#process.address;
  }

  /** `signal` cancels a conversion. @throws SwarmError `unavailable` with the reason and the remedy. */
  async start(signal: AbortSignal): Promise<void> {
    const { dataDir, installations = findInstallations() } = this.#options;
    this.#process.ensureDirectories();
    for (;;) {
      const step = nextStep(readDirectoryState(dataDir), installations);
      switch (step.kind) {
        case 'run':
          return this.#process.start(step.target);
        case 'refuse':
          await stopPostmaster(dataDir);
          throw new SwarmError('unavailable', step.reason);
        case 'create':
          await this.#create(step.target);
          break;
        case 'convert':
          await this.#convert(step, signal);
          break;
        case 'switch':
          await switchToStaged(dataDir, step.name);
          break;
        case 'discard':
          await discardStaged(dataDir, step.name);
          break;
      }
    }
  }

  stop(): Promise<void> {
    return this.#process.stop();
  }

  async #create(target: Installation): Promise<void> {
    const { dataDir, logger } = this.#options;
    await stopPostmaster(dataDir);
    await stage(dataDir, (path) => new PostgresProcess({ ...this.#options, dataDir: path }).create(target));
    logger.info({ dataDir }, 'database created');
  }

  async #convert(conversion: Conversion, signal: AbortSignal): Promise<void> {
    if (this.#failure !== undefined && performance.now() < this.#failure.retryAtMs) {
      throw this.#failure.error;
    }
    const { dataDir, logger } = this.#options;
    const [from, to] = [String(conversion.source.major), String(conversion.target.major)];
    await stopPostmaster(dataDir);
    assertSpaceToConvert(dataDir, conversion);
    logger.info({ from, to }, 'converting the history to another PostgreSQL version');
    try {
      await convert(this.#options, conversion, signal);
    } catch (cause: unknown) {
      const error = new SwarmError(
        'unavailable',
        `failed to convert ${dataDir} from PostgreSQL ${from} to ${to}: ${errorMessage(cause)}; ` +
          'the history is unchanged; fix the cause, then restart the manager or wait for the hourly retry',
        { cause },
      );
      this.#failure = { error, retryAtMs: performance.now() + CONVERSION_RETRY_MS };
      throw error;
    }
    logger.info({ from, to }, 'history converted');
  }
}
