import { sleep } from '@skep/io/timers';
import { SwarmError, formatDurationMs, present } from '@skep/kernel';
import { isServingTask, type ServiceSpec, type Task } from '@skep/model';
import {
  advanceSeed,
  isSeedRestored,
  restoreSeed,
  startSeed,
  type SeedOptions,
  type SeedProgress,
} from '@skep/orchestrator/features/previews/preview-seed';
import { nameInPreview } from '@skep/orchestrator/features/previews/preview-state';
import {
  RESULT_SUFFIX,
  SCRUB_ROOT,
  directoryOf,
  exportersOf,
  matchesSource,
  volumesOf,
} from '@skep/orchestrator/features/previews/scrub-volumes';
import type { WriteTx } from '@skep/store';

import { leaderContext } from '../../consensus/state/state-access.ts';
import type { Requester } from '../stacks/stack-ports.ts';
import type { DeployJob, PreviewDeployer } from './preview-deployer.ts';
import type { PreviewPorts } from './preview-ports.ts';
import { deleteStep } from './preview-remover.ts';
import {
  exportSteps,
  loadSteps,
  preparationSteps,
  resultStep,
  rewrittenStep,
  type ScrubScope,
  type ScrubStep,
} from './scrub-scripts.ts';

const RESTORE_TIMEOUT_MS = 86_400_000;
const START_TIMEOUT_MS = 900_000;
const STEP_TIMEOUT_MS = 3_600_000;
const POLL_MS = 500;

/**
 * Fills the volumes of a new preview from a backup. Only the commit of production runs before the seed is ready. Each
 * phase is stored and can be repeated, so a new leader continues.
 */
export class PreviewSeeder<C extends Requester> {
  readonly #ports: PreviewPorts<C>;
  readonly #job: DeployJob;
  readonly #deployer: PreviewDeployer<C>;
  readonly #seed: SeedOptions;
  readonly #scrubService: string;

  /** @throws SwarmError if the settings have no seed. */
  constructor(ports: PreviewPorts<C>, job: DeployJob, deployer: PreviewDeployer<C>) {
    const { seed } = job.settings;
    if (seed === undefined) {
      throw new SwarmError(
        'failed_precondition',
        'the seed was turned off during the restore; redeploy the preview',
      );
    }
    [this.#ports, this.#job, this.#deployer, this.#seed] = [ports, job, deployer, seed];
    this.#scrubService = `${job.preview.id}_${seed.scrub?.service ?? ''}`;
  }

  async run(): Promise<void> {
    const { preview } = this.#job;
    // This write also finds a change of the phase that timed out, but was committed.
    await this.#write((tx) =>
      preview.seed === undefined
        ? startSeed(tx, preview, this.#seed, this.#ports)
        : advanceSeed(tx, preview.id, preview.seed.phase, {}),
    );
    for (let progress = this.#progress(); progress.phase !== 'ready'; progress = this.#progress()) {
      const { phase } = progress;
      const next = await this.#runPhase(progress);
      if (next !== undefined) {
        await this.#write((tx) => advanceSeed(tx, preview.id, phase, next));
      }
    }
  }

  #progress(): SeedProgress {
    const seed = this.#ports.view((tx) => tx.get('preview', this.#job.preview.id)?.seed);
    return present(seed, 'the seed of the preview');
  }

  /** Returns the next phase, unless it has stored that itself. */
  async #runPhase(progress: SeedProgress): Promise<Partial<SeedProgress> | undefined> {
    const { phase, groupId, copied = [], loaders = [] } = progress;
    const isResult = (name: string): boolean => name.endsWith(RESULT_SUFFIX);
    switch (phase) {
      case 'planning':
        if (progress.copied !== undefined) {
          // The seed has started over.
          await this.#delete(() => true);
        }
        await this.#restore();
        return undefined;
      case 'restoring':
        await this.#waitFor(
          'the restore',
          RESTORE_TIMEOUT_MS,
          () => this.#ports.view((tx) => isSeedRestored(tx, groupId)) || undefined,
        );
        return { phase: this.#seed.scrub === undefined ? 'ready' : 'scrubbing' };
      case 'scrubbing':
        // The commands of an earlier leader may still be running.
        await this.#delete(() => false);
        return { phase: 'loading', loaders: await this.#scrub() };
      case 'loading':
        // This deletes the originals, and whatever an interrupted load has left.
        await this.#delete((name) => !isResult(name) && !copied.includes(name));
        // A database is loaded before the services that would connect to it start.
        for (const loader of loaders.toReversed()) {
          await this.#write((tx) => advanceSeed(tx, this.#job.preview.id, phase, { loader }));
          await this.#deployer.deploy(this.#job.git.commit.id);
          await this.#runSteps(loader, loadSteps(this.#scopeOf(loader, [])));
          await this.#delete(() => false);
        }
        return { phase: 'cleaning' };
      case 'cleaning':
      case 'ready':
        await this.#delete(isResult);
        return { phase: 'ready' };
    }
  }

  async #restore(): Promise<void> {
    const { preview, settings, git } = this.#job;
    const seed = this.#seed;
    const services = seed.scrub === undefined ? [] : await this.#deployer.servicesOf(git.commit.id);
    const copies = await this.#ports.listCopies(settings.owner);
    const mounts = services.flatMap(volumesOf);
    await this.#write((tx) => restoreSeed(tx, preview, { seed, copies, mounts }, this.#ports));
  }

  /** Returns the services that have a result. */
  async #scrub(): Promise<string[]> {
    const { preview, git } = this.#job;
    await this.#deployer.deploy(git.commit.id);
    const services = this.#ports.view((tx) =>
      tx.find('service', 'stack', preview.id).map(({ spec }): ServiceSpec => spec),
    );
    const scopes = [...exportersOf(services, this.#scrubService)].map(
      ([service, volumes]) => [service, this.#scopeOf(service, volumes)] as const,
    );
    for (const [service, scope] of scopes) {
      await this.#runSteps(service, preparationSteps(scope));
    }
    const scope = this.#scopeOf(this.#scrubService, []);
    await this.#runSteps(this.#scrubService, [{ name: 'scrub command', script: scope.scrub.command }]);
    const loaders: string[] = [];
    for (const [service, each] of scopes) {
      await this.#runSteps(service, exportSteps(each));
      if ((await this.#exec(service, resultStep(each))) === undefined) {
        loaders.push(service);
      }
    }
    if (loaders.length > 0) {
      return loaders;
    }
    await this.#runSteps(this.#scrubService, [rewrittenStep(scope)]);
    return [this.#scrubService];
  }

  #scopeOf(service: string, sources: readonly string[]): ScrubScope {
    const { volumes = [] } = this.#seed;
    const scrub = present(this.#seed.scrub, 'the scrub');
    const names = this.#ports.view((tx) => volumes.map((name) => nameInPreview(tx, this.#job.preview, name)));
    return {
      root: SCRUB_ROOT,
      named: sources.filter((source) => names.some((name) => matchesSource(source, name))).map(directoryOf),
      scrub,
      isScrubService: service === this.#scrubService,
      isImplicit: volumes.length === 0 && scrub.dump === undefined,
    };
  }

  async #runSteps(service: string, steps: readonly ScrubStep[]): Promise<void> {
    for (const step of steps) {
      const failure = await this.#exec(service, step);
      if (failure !== undefined) {
        throw new SwarmError('failed_precondition', `the ${step.name} in ${service} failed with ${failure}`);
      }
    }
  }

  async #exec(service: string, step: ScrubStep): Promise<string | undefined> {
    const ports = this.#ports;
    const { id } = await this.#waitFor(`the start of service ${service}`, START_TIMEOUT_MS, async () => {
      await this.#restartIfAmbiguous();
      return ports.view((tx) =>
        tx.tasksByService(tx.byName('service', service)?.id ?? '').find(isServingTask),
      );
    });
    const timeout = new AbortController();
    const cancel = ports.timers.after(STEP_TIMEOUT_MS, () =>
      timeout.abort(new SwarmError('failed_precondition', `the ${step.name} timed out after 1h`)),
    );
    return ports.exec(id, step, AbortSignal.any([this.#job.signal, timeout.signal])).finally(cancel);
  }

  /** A restore of the cluster can repeat a step on another node. Which copy is right is unknown, so the seed starts over. */
  async #restartIfAmbiguous(): Promise<void> {
    const { id } = this.#job.preview;
    const isAmbiguous = ({ status, desiredState }: Task): boolean =>
      desiredState === 'running' && status.reason?.code === 'sched.volumeAmbiguous';
    if (
      this.#ports.view((tx) =>
        tx.find('service', 'stack', id).some((each) => tx.hasTask(each.id, isAmbiguous)),
      )
    ) {
      const { phase } = this.#progress();
      await this.#write((tx) =>
        advanceSeed(tx, id, phase, { phase: 'planning', groupId: this.#ports.newId() }),
      );
      throw new SwarmError('unavailable', 'a volume has copies on several nodes; seeding again');
    }
  }

  /** Removes the stack, so that no container outlasts its phase, and deletes some of the volumes. */
  async #delete(only: (volume: string) => boolean): Promise<void> {
    const { preview, signal } = this.#job;
    await this.#waitFor(
      'the removal of the temporary volumes',
      START_TIMEOUT_MS,
      async () => (await deleteStep(this.#ports, preview, signal, only)) || undefined,
    );
  }

  async #waitFor<T>(
    what: string,
    timeoutMs: number,
    read: () => T | undefined | Promise<T | undefined>,
  ): Promise<T> {
    const { clock, timers } = this.#ports;
    for (const endMs = clock.monotonicMs() + timeoutMs; clock.monotonicMs() < endMs;) {
      this.#job.signal.throwIfAborted();
      const value = await read();
      if (value !== undefined) {
        return value;
      }
      await sleep(POLL_MS, { timers });
    }
    throw new SwarmError('failed_precondition', `${what} timed out after ${formatDurationMs(timeoutMs)}`);
  }

  async #write(change: (tx: WriteTx) => unknown): Promise<void> {
    await this.#ports.update({ ...leaderContext(this.#ports), placesTasks: true }, (tx) => {
      this.#job.signal.throwIfAborted();
      change(tx);
    });
  }
}
