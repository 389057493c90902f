import { Injectable } from '@nestjs/common';
import { hash, verify } from '@node-rs/argon2';

import { limitConcurrency } from '@skep/io/concurrency';
import { SwarmError } from '@skep/kernel';

/** The binding's value for Argon2id. It is a const enum and cannot be imported. */
const ARGON2ID = 2;

/** OWASP's second recommendation for Argon2id: 19 MiB, 2 passes, 1 lane. */
const PARAMETERS = { algorithm: ARGON2ID, memoryCost: 19 * 1024, timeCost: 2, parallelism: 1 };

/** Limits on running and queued hashes. Each running hash uses 19 MiB. */
const CONCURRENCY_MAX = 2;
const WAITING_MAX = 32;

/** Hashes and verifies passwords. Concurrency is limited, so that sign-ins cannot exhaust the manager's memory. */
@Injectable()
export class PasswordHasher {
  readonly #limit = limitConcurrency(CONCURRENCY_MAX);
  #pending = 0;
  #decoy: Promise<string> | undefined;

  /** Returns an Argon2id hash in the PHC string format. */
  hash(password: string): Promise<string> {
    return this.#withSlot(() => hash(password, PARAMETERS));
  }

  /** Reports whether `password` matches `phc`. Without a hash it takes the same time and returns false. */
  async verify(phc: string | undefined, password: string): Promise<boolean> {
    if (phc === undefined) {
      this.#decoy ??= this.hash('a password nobody has');
      const decoy = await this.#decoy;
      await this.#withSlot(() => verify(decoy, password));
      return false;
    }
    return this.#withSlot(() => verify(phc, password));
  }

  async #withSlot<T>(work: () => Promise<T>): Promise<T> {
    if (this.#pending >= CONCURRENCY_MAX + WAITING_MAX) {
      throw new SwarmError('resource_exhausted', 'too many concurrent sign-ins; try again in a few seconds');
    }
    this.#pending += 1;
    try {
      return await this.#limit(work);
    } finally {
      this.#pending -= 1;
    }
  }
}
