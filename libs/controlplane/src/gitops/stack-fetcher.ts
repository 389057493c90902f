import { Inject, Injectable, type OnApplicationBootstrap, type OnApplicationShutdown } from '@nestjs/common';
import type { Logger } from 'pino';

import { isMetadataAddress, type ControlPlane } from '@skep/controlplane';
import { SwarmError, errorMessage, isLoopbackHost, unwrap, type Clock } from '@skep/kernel';
import type { GitCommit, Secret, StackGit } from '@skep/model';

import { loopbackRefusal, mayReachLoopback } from '../../../../apps/manager/src/access/loopback.ts';
import type { Principal } from '../../../../apps/manager/src/access/principal.ts';
import { assertStanding } from '../../../../apps/manager/src/access/standing.ts';
import { AuditNotes } from '../../../../apps/manager/src/audit/audit-notes.ts';
import type { Caller } from '../../../../apps/manager/src/request/request-context.ts';
import type { ManagerConfig } from '../../../../apps/manager/src/core/config.ts';
import type { ComposeReading, ComposeText } from '../stacks/parse-compose.ts';
import { CLOCK, CONFIG, CONTROL_PLANE, LOGGER } from '../../../../apps/manager/src/core/tokens.ts';
import { parseGitAddress, type GitAddress } from './git-address.ts';
import { checkSecretHost, readCredentials } from './git-credentials.ts';
import { checkPath, checkRef } from './git-names.ts';
import type { AddressCheck } from './git/git-proxy.ts';
import { GitRepository, type GitSource } from './git/git-repository.ts';
import { GitTime } from './fetch-timeout.ts';
import { refusedField } from './invalid-field.ts';
import { readStackText, type StackText } from './stack-files.ts';

/** What says where a stack's files are. */
export type GitPlace = Pick<StackGit, 'address' | 'ref' | 'secret' | 'variables' | 'hostKeys'> & {
  readonly paths?: readonly string[] | undefined;
};

export interface GitReading {
  readonly commit: GitCommit;
  readonly stack: StackText;
  readonly hostKeys?: string | undefined;
}

export interface ReadOptions {
  readonly caller: Caller;
  /** Who chose the address, if not the caller. */
  readonly owner?: Principal | undefined;
  readonly purpose: 'plan' | 'deploy' | 'poll';
  readonly limitMs: number;
  /** Id of a commit that need not be read again. */
  readonly known?: string | undefined;
  readonly parse: (text: ComposeText) => Promise<ComposeReading>;
}

/** Reads stacks from git repositories, each within a time limit. */
@Injectable()
export class GitReader implements OnApplicationBootstrap, OnApplicationShutdown {
  readonly #present = new Set<GitTime>();
  readonly #prefix: string;

  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(CONFIG) private readonly config: ManagerConfig,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(AuditNotes) private readonly notes: AuditNotes,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {
    this.#prefix = `skep-git-${controlPlane.nodeId}-`;
  }

  onApplicationBootstrap(): void {
    GitRepository.tidy(this.#prefix).catch((error: unknown) => {
      this.logger.warn({ reason: errorMessage(error) }, 'failed to remove old git directories');
    });
  }

  onApplicationShutdown(): void {
    for (const time of this.#present) {
      time.abort(new SwarmError('unavailable', 'the manager is stopping'));
    }
  }

  /**
   * The stack's files in the newest commit; undefined when that is the one that is known.
   * @throws SwarmError with a sentence for people: what is wrong, and what to do.
   */
  async read(name: string, place: GitPlace, options: ReadOptions): Promise<GitReading | undefined> {
    const { caller, purpose } = options;
    const address = unwrap(parseGitAddress(place.address));
    if (place.ref !== undefined) {
      unwrap(checkRef(place.ref));
    }
    place.paths?.forEach((path) => unwrap(checkPath(path)));
    const source = { address, hostKeys: place.hostKeys, checkAddress: this.#addressCheck(options) };
    if (place.secret === undefined) {
      return this.#fetch(name, { place, source }, options);
    }
    const secret = this.#secretOf(place.secret, address);
    const credentials = unwrap(readCredentials(place.secret, secret.data, address));
    const use = {
      target: { kind: 'secret', id: secret.id, name: place.secret },
      sentTo: `${address.host} (${address.url}) to ${purpose} stack ${name}`,
    };
    // Polls repeat, so only those that fetch a new commit always get an entry.
    const audit = (isRoutine: boolean, error?: unknown): Promise<void> =>
      purpose === 'poll' && isRoutine
        ? this.notes.credentialsUsedAgain({ ...use, error }, caller)
        : this.notes.credentialsUsed(caller, { ...use, error });
    try {
      const signedIn = { ...source, secret: place.secret, credentials };
      const reading = await this.#fetch(name, { place, source: signedIn }, options);
      await audit(reading === undefined || reading.stack.problem !== undefined);
      return reading;
    } catch (error) {
      await audit(true, error);
      throw error;
    }
  }

  /** Undefined if any address is allowed. @throws SwarmError if the caller may no longer deploy. */
  #addressCheck({ caller: { principal }, owner }: ReadOptions): AddressCheck | undefined {
    const nowMs = this.clock.nowMs();
    const isAllowed = this.controlPlane.view((tx) => {
      assertStanding(tx, principal, { access: 'stack.write', nowMs });
      return [principal, owner ?? principal].some((each) => mayReachLoopback(tx, each, nowMs));
    });
    if (isAllowed) {
      return undefined;
    }
    return (host, address) => {
      if (isLoopbackHost(address)) {
        throw this.controlPlane.view((tx) => loopbackRefusal(tx, `the git server ${host}`, 'address'));
      }
      if (isMetadataAddress(address)) {
        unwrap(refusedField('address', `the git server ${host} has the address of a cloud metadata service`));
      }
    };
  }

  async #fetch(
    name: string,
    { place, source }: { readonly place: GitPlace; readonly source: GitSource },
    { limitMs, known, parse }: ReadOptions,
  ): Promise<GitReading | undefined> {
    const time = new GitTime(limitMs, source.address.host);
    this.#present.add(time);
    const { hostname } = this.config;
    try {
      return await GitRepository.use(
        source,
        { hostname, prefix: this.#prefix, signal: time.signal },
        async (repository) => {
          const found = await repository.find(place.ref);
          if (found.commit === known) {
            return undefined;
          }
          const commit = await repository.fetch(found);
          const stack = await readStackText(
            { name, paths: place.paths, variables: place.variables },
            {
              read: (paths) => repository.read(commit.id, paths),
              list: (path) => repository.list(commit.id, path),
            },
            (text) => time.without(() => parse(text)),
          );
          return { commit, stack, hostKeys: await repository.hostKeys() };
        },
      );
    } finally {
      time.stop();
      this.#present.delete(time);
    }
  }

  #secretOf(secret: string, address: GitAddress): Secret {
    const found = this.controlPlane.view((tx) => tx.byName('secret', secret));
    if (found === undefined) {
      const message = `secret ${secret} with the credentials for ${address.host} not found; create it with "swarm secret create ${secret} FILE"`;
      const fields = [{ path: 'secret', code: 'not_found', message: 'does not exist' }];
      throw new SwarmError('failed_precondition', message, { fields });
    }
    unwrap(checkSecretHost(found.spec, address));
    return found;
  }
}
