import { defined, errorMessage, isSwarmError } from '@skep/kernel';
import type { Actor, Deployment, DeploymentPhase, GitCommit } from '@skep/model';
import { deploymentsOf } from '@skep/orchestrator/core/commands/deployments';

import type { ControllerPorts } from '../../consensus/leadership/controller.ts';
import { leaderContext, type ChangesState } from '../../consensus/state/state-access.ts';
import { failureMessage } from './outcome.ts';
import { putDeployment } from './record.ts';

const BUILD_IDS_MAX = 100;

interface Ports extends ChangesState, ControllerPorts {
  readonly newId: () => string;
}

/** Records the deployment of a commit until its change is stored: its builds, or why it was rejected. */
export class GitAttempt {
  id: string;
  /** Set once it is fetched. A repository that cannot be reached is not a deployment. */
  commit: GitCommit | undefined;
  readonly #ports: Ports;
  readonly #name: string;
  readonly #actor: Actor;
  readonly #term: AbortSignal;
  #build: DeploymentPhase | undefined;
  #written = Promise.resolve();

  constructor(ports: Ports, name: string, actor: Actor, term: AbortSignal) {
    this.id = ports.newId();
    this.#ports = ports;
    this.#name = name;
    this.#actor = actor;
    this.#term = term;
  }

  get hasBuilds(): boolean {
    return this.#build !== undefined;
  }

  /** Automatic retries share one record, so that they do not displace the history. */
  startBuilds(isAutomatic: boolean): void {
    this.id = (isAutomatic ? this.#earlierFailure()?.id : undefined) ?? this.id;
    this.#build = { name: 'build', state: 'running', startedAtMs: this.#ports.clock.nowMs() };
    void this.#write({});
  }

  setBuilds(buildIds: readonly string[]): void {
    this.#build &&= { ...this.#build, buildIds: buildIds.slice(-BUILD_IDS_MAX) };
    void this.#write({});
  }

  /** Resolves when the deploy can continue the record. */
  completeBuilds(): Promise<void> {
    this.#build &&= { ...this.#build, state: 'complete', endedAtMs: this.#ports.clock.nowMs() };
    return this.#written;
  }

  async fail(error: unknown): Promise<void> {
    const message = failureMessage(errorMessage(error));
    const endedAtMs = this.#ports.clock.nowMs();
    const isCancelled = isSwarmError(error, 'cancelled');
    const phase = this.#build?.state === 'running' ? 'build' : undefined;
    if (this.#build === undefined) {
      const earlier = this.#earlierFailure();
      if (earlier?.failure?.message === message) {
        return;
      }
      this.id = earlier?.phases.length === 0 ? earlier.id : this.id;
    } else if (phase !== undefined) {
      this.#build = { ...this.#build, state: isCancelled ? 'cancelled' : 'failed', endedAtMs };
    }
    await this.#write(
      isCancelled
        ? { state: 'superseded', endedAtMs }
        : { state: 'failed', endedAtMs, failure: defined({ phase, message }) },
    );
  }

  #earlierFailure(): Deployment | undefined {
    const last = this.#ports
      .view((tx) => deploymentsOf(tx, { kind: 'stack', name: this.#name }))
      .find(({ commit }) => commit !== undefined && commit.id === this.commit?.id);
    return last?.state === 'failed' && last.revision === undefined ? last : undefined;
  }

  /** Writes in order. A failed write does not fail the sync. */
  #write(result: Partial<Deployment>): Promise<void> {
    const { id, commit } = this;
    const [ports, name, phases] = [this.#ports, this.#name, this.#build === undefined ? [] : [this.#build]];
    const write = async (): Promise<void> => {
      if (commit === undefined || this.#term.aborted) {
        return;
      }
      await ports.update(leaderContext(ports), (tx) => {
        const stored = tx.get('deployment', id);
        // A deploy that timed out may have been committed.
        if (stored?.revision === undefined) {
          const position = stored?.state === 'inProgress' ? { sequence: stored.sequence } : {};
          const target = {
            kind: 'stack',
            name,
            stack: name,
            targetId: tx.byName('stack', name)?.id,
          } as const;
          putDeployment(
            tx,
            { id, trigger: 'git', actor: this.#actor, commit },
            { ...target, ...position, phases, ...result },
          );
        }
      });
    };
    this.#written = this.#written.then(write).catch((error: unknown) => {
      ports.log.warn({ stack: name, reason: errorMessage(error) }, 'failed to record a deployment');
    });
    return this.#written;
  }
}
