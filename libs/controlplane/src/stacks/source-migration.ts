import { Inject, Injectable, type OnApplicationShutdown } from '@nestjs/common';
import type { Logger } from 'pino';

import type { ControlPlane } from '@skep/controlplane';
import { errorMessage, isSwarmError } from '@skep/kernel';
import type { Stack } from '@skep/model';

import { CONTROL_PLANE, LOGGER } from '../../../../apps/manager/src/core/tokens.ts';
import { ComposeReader } from './compose-reader.ts';

/** Takes the secrets out of the texts of stacks that earlier versions stored, once, when this manager leads. */
@Injectable()
export class OldStacks implements OnApplicationShutdown {
  #isDone = false;
  #isRunning = false;
  #stop: (() => void) | undefined;

  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(ComposeReader) private readonly reader: ComposeReader,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  start(): void {
    this.#stop = this.controlPlane.onStatus(() => {
      this.#look();
    });
    this.#look();
  }

  onApplicationShutdown(): void {
    this.#isDone = true;
    this.#stop?.();
  }

  #look(): void {
    const { isLeader, isReady } = this.controlPlane.status();
    if (this.#isDone || this.#isRunning || !isLeader || !isReady) {
      return;
    }
    this.#isRunning = true;
    this.#cleanAll()
      .then(() => {
        this.#isDone = true;
      })
      .catch((error: unknown) => {
        this.logger.warn(
          { reason: errorMessage(error) },
          'failed to remove secrets from stored compose files',
        );
      })
      .finally(() => {
        this.#isRunning = false;
      });
  }

  async #cleanAll(): Promise<void> {
    for (const stack of this.controlPlane.view((tx) => tx.list('stack'))) {
      if (stack.source !== undefined && !this.#isDone) {
        await this.#clean(stack, stack.source).catch((error: unknown) => {
          if (!isSwarmError(error, 'too_large')) {
            throw error;
          }
          this.logger.warn(
            { stack: stack.name, reason: errorMessage(error) },
            'failed to remove secrets from a stored compose file',
          );
        });
      }
    }
  }

  async #clean({ id, name, version, variables = {} }: Stack, source: string): Promise<void> {
    const stored = await this.reader.clean(source, variables);
    const isSame =
      stored.source === source &&
      Object.entries(variables).every(([key, text]) => stored.variables[key] === text);
    if (isSame) {
      return;
    }
    await this.controlPlane.update(
      { actor: { name: 'system', from: this.controlPlane.nodeId, via: 'system' }, requestId: 'old-stacks' },
      (tx) => {
        if (tx.get('stack', id)?.version === version) {
          tx.patch('stack', id, { source: stored.source, variables: { ...stored.variables } });
        }
      },
    );
    this.logger.info({ stack: name }, 'removed secrets from a stored compose file');
  }
}
