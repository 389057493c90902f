import type { RunningSync } from '@skep/contract';
import { SwarmError, isSwarmError } from '@skep/kernel';

import type { DeployResult } from '../stacks/stack-deployer.ts';
import type { Requester } from '../stacks/stack-ports.ts';
import type { PreparedDeploy } from './git-deployer.ts';

export type SyncOutcome = ({ readonly deployed: DeployResult } | { readonly error: unknown }) & {
  readonly atMs: number;
};

/**
 * A sync that builds images. It outlives the request or poll that started it, and exists only in the memory of the
 * leader: the store changes once, when the built images are deployed.
 */
export class BuildingSync<C extends Requester> {
  readonly id: string;
  readonly prepared: PreparedDeploy<C>;
  readonly abort = new AbortController();
  readonly buildIds: string[] = [];
  /** Absent while it runs. */
  outcome: SyncOutcome | undefined;

  constructor(id: string, prepared: PreparedDeploy<C>) {
    this.id = id;
    this.prepared = prepared;
  }

  get isRunning(): boolean {
    return this.outcome === undefined && !this.abort.signal.aborted;
  }

  /** Whether it was started only because the branch had moved. */
  get isForNewCommit(): boolean {
    const { request, fetched, stored } = this.prepared;
    return request.settings === undefined && fetched.commit.id !== stored?.git?.commit.id;
  }

  view(): RunningSync {
    return { id: this.id, commit: this.prepared.fetched.commit, builds: [...this.buildIds] };
  }

  /** Whether another sync would deploy the same commit with the same stored settings. */
  isFor({ request, fetched, stored }: PreparedDeploy<C>): boolean {
    const own = this.prepared;
    return (
      request.settings === undefined &&
      own.request.settings === undefined &&
      (request.reset !== true || own.request.reset === true) &&
      (request.rebuild !== true || own.request.rebuild === true) &&
      fetched.commit.id === own.fetched.commit.id &&
      stored?.git?.setAtMs === own.stored?.git?.setAtMs
    );
  }

  /** The error for a request, which cannot wait for a build. */
  stillRunning(): SwarmError {
    const { request, fetched } = this.prepared;
    return new SwarmError(
      'unavailable',
      `the images of commit ${fetched.commit.id.slice(0, 7)} are being built, and stack ${request.name} will be deployed when they are ready; see "swarm builds ls --stack ${request.name}"`,
      { details: { syncId: this.id } },
    );
  }
}

export function isStillRunning(error: unknown): boolean {
  return isSwarmError(error) && 'syncId' in error.details;
}
