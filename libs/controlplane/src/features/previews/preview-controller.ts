import { SwarmError, defined, errorMessage, isDeepEqual, isSwarmError } from '@skep/kernel';
import type { Preview, PreviewHealth, PreviewSettings } from '@skep/model';
import { applyPreviewChanges, planPreviews } from '@skep/orchestrator/features/previews/plan-previews';
import {
  ensurePassword,
  protectService,
  unprotectedServices,
} from '@skep/orchestrator/features/previews/preview-access';
import { needsSeed } from '@skep/orchestrator/features/previews/preview-seed';
import {
  attemptKeyOf,
  permittedCommitOf,
  previewSettingsOf,
} from '@skep/orchestrator/features/previews/preview-state';
import { requireStackGit } from '@skep/orchestrator/features/stacks/stack-git';
import type { PatchFields, ReadTx, WriteTx } from '@skep/store';

import type { Controller, Term } from '../../consensus/leadership/controller.ts';
import { leaderContext } from '../../consensus/state/state-access.ts';
import { failureMessage } from '../deployments/outcome.ts';
import { isFinalBuildError } from '../gitops/commit-builder.ts';
import { isTransient } from '../gitops/git-deployer.ts';
import type { Requester } from '../stacks/stack-ports.ts';
import { PreviewDeployer, previewUrlOf } from './preview-deployer.ts';
import type { PreviewPorts } from './preview-ports.ts';
import { removeStep } from './preview-remover.ts';
import { PreviewSeeder } from './preview-seeder.ts';
import { SourceWatcher } from './source-watcher.ts';

const TICK_MS = 2000;
const DEPLOYS_MAX = 4;
/** The delays after a fault of the cluster, after the first and each further failure of a commit, and between the steps of a removal. */
const RETRY_MS = { transient: 5000, first: 15_000, rejected: 300_000, removal: 1000 } as const;
/** The record of a closed preview waits this long for its last comment. */
const LAST_REPORT_MS = 3_600_000;

interface Job {
  readonly kind: 'deploy' | 'remove';
  readonly abort: AbortController;
  /** The attempt that it deploys. Absent during a seed, which a push does not interrupt. */
  key?: string;
}

/** Keeps one preview for each open pull request and each matching branch. */
export class PreviewController<C extends Requester> implements Controller {
  readonly #ports: PreviewPorts<C>;
  readonly #term: Term;
  readonly #jobs = new Map<string, Job>();
  /** By preview: the monotonic time before which no job starts. */
  readonly #pausedUntil = new Map<string, number>();
  #watchers = new Map<string, SourceWatcher<C>>();

  constructor(ports: PreviewPorts<C>, term: Term) {
    this.#ports = ports;
    this.#term = term;
  }

  async reconcile(): Promise<number> {
    const ports = this.#ports;
    await this.#ensurePasswords();
    if (await this.#updateRecords()) {
      return 0;
    }
    await this.#protect();
    const previews = ports.view((tx) => tx.list('preview'));
    const bySource = Map.groupBy(previews, ({ source }) => source);
    for (const [source, watcher] of this.#watchers) {
      const git = ports.view((tx) => tx.byName('stack', source)?.git);
      if (git !== undefined) {
        watcher.tick(git, bySource.get(source) ?? []);
      }
    }
    previews.forEach((preview) => this.#advance(preview));
    const ended = previews.filter((preview) => this.#isEnded(preview)).slice(0, 100);
    if (ended.length > 0) {
      await ports.update(leaderContext(ports), (tx) => ended.forEach(({ id }) => tx.remove('preview', id)));
      ended.forEach(({ id }) => this.#pausedUntil.delete(id));
      return 0;
    }
    return TICK_MS;
  }

  healthOf(source: string): PreviewHealth | undefined {
    return this.#watchers.get(source)?.health;
  }

  /** Schedules a poll for a webhook. */
  requestPoll(source: string): void {
    this.#watchers.get(source)?.requestPoll();
  }

  /** Applies the change of a user without waiting for the next tick. */
  wake(): void {
    this.#term.wake();
  }

  /** Polls the Git server, and resolves when the records follow its list. */
  async sync(source: string): Promise<void> {
    this.#ports.view((tx) => this.#followSettings(tx));
    await this.#watchers.get(source)?.poll(this.#ports.view((tx) => requireStackGit(tx, source)));
    while (await this.#updateRecords()) {
      // Each pass makes a limited number of changes.
    }
    this.#term.wake();
  }

  /** New settings get a new watcher, because the list of the old ones may not apply. */
  #followSettings(tx: ReadTx): void {
    const before = this.#watchers;
    this.#watchers = new Map(
      tx.list('stack').flatMap(({ name, git }) => {
        const settings = git?.previews && previewSettingsOf(tx, name);
        const known = this.#watchers.get(name);
        if (settings === undefined) {
          return [];
        }
        const isCurrent = known?.settings.setAtMs === settings.setAtMs;
        return [
          [name, isCurrent ? known : new SourceWatcher(this.#ports, this.#term, name, settings)] as const,
        ];
      }),
    );
    for (const [name, watcher] of before) {
      if (this.#watchers.get(name) !== watcher) {
        watcher.stop();
      }
    }
  }

  async #updateRecords(): Promise<boolean> {
    const plan = (tx: ReadTx, nowMs: number): ReturnType<typeof planPreviews> => {
      this.#followSettings(tx);
      return planPreviews(
        tx,
        new Map([...this.#watchers].map(([source, { known }]) => [source, known])),
        nowMs,
      );
    };
    if (this.#ports.view((tx) => plan(tx, this.#ports.clock.nowMs())).length === 0) {
      return false;
    }
    await this.#ports.update(leaderContext(this.#ports), (tx) => {
      this.#term.signal.throwIfAborted();
      applyPreviewChanges(tx, plan(tx, tx.nowMs));
    });
    return true;
  }

  async #ensurePasswords(): Promise<void> {
    for (const { name, git } of this.#ports.view((tx) => tx.list('stack'))) {
      if (git?.previews !== undefined && git.previews.password === undefined) {
        await this.#write((tx) => ensurePassword(tx, name, this.#ports));
      }
    }
  }

  /** A service that cannot be changed must not block the other previews. */
  async #protect(): Promise<void> {
    const ports = this.#ports;
    for (const id of ports.view(unprotectedServices)) {
      await this.#write((tx) => protectService(tx, id, true, ports))
        .catch((error: unknown) => {
          if (!isSwarmError(error) || isTransient(error)) {
            throw error;
          }
          return this.#write((tx) => protectService(tx, id, false, ports));
        })
        .catch((error: unknown) => {
          ports.log.warn(
            { service: id, reason: errorMessage(error) },
            'failed to protect a preview; retrying',
          );
        });
    }
  }

  async #write(change: (tx: WriteTx) => void): Promise<void> {
    await this.#ports.update(leaderContext(this.#ports), (tx) => {
      this.#term.signal.throwIfAborted();
      change(tx);
    });
  }

  #isEnded(preview: Preview): boolean {
    const { removal, source } = preview;
    return (
      removal?.cause === 'closed' &&
      removal.isDone === true &&
      (this.#watchers.get(source)?.isReported(preview) !== false ||
        this.#ports.clock.nowMs() - removal.sinceMs > LAST_REPORT_MS)
    );
  }

  #advance(preview: Preview): void {
    const { id, source, removal } = preview;
    const settings = this.#watchers.get(source)?.settings;
    const job = this.#jobs.get(id);
    if (job !== undefined) {
      const key = settings && attemptKeyOf(preview, settings);
      if (job.kind === 'deploy' && (removal !== undefined || (job.key ?? key) !== key)) {
        job.abort.abort(new SwarmError('cancelled', `preview ${id} has changed`));
      }
    } else if (this.#ports.clock.monotonicMs() < (this.#pausedUntil.get(id) ?? 0)) {
      // The next tick continues.
    } else if (removal !== undefined) {
      if (removal.isDone !== true) {
        this.#start(id, 'remove', () => this.#remove(preview));
      }
    } else if (settings !== undefined && this.#isDue(preview, settings)) {
      this.#start(id, 'deploy', (started) => this.#deploy(preview, settings, started));
    }
  }

  #isDue(preview: Preview, settings: PreviewSettings): boolean {
    const { isAdmitted, attempt } = preview;
    return (
      isAdmitted === true &&
      permittedCommitOf(preview) !== undefined &&
      (attempt?.key !== attemptKeyOf(preview, settings) ||
        this.#ports.clock.nowMs() >= (attempt.retryAtMs ?? Infinity)) &&
      [...this.#jobs.values()].filter(({ kind }) => kind === 'deploy').length < DEPLOYS_MAX
    );
  }

  /** `work` returns the pause before the next job of the preview. */
  #start(id: string, kind: Job['kind'], work: (job: Job) => Promise<number>): void {
    const { clock, log } = this.#ports;
    const job: Job = { kind, abort: new AbortController() };
    this.#jobs.set(id, job);
    void work(job)
      .catch((error: unknown) => {
        if (job.abort.signal.aborted || this.#term.signal.aborted) {
          return 0;
        }
        log.warn({ preview: id, reason: errorMessage(error) }, `failed to ${kind} a preview; retrying`);
        return RETRY_MS.transient;
      })
      .then((pauseMs) => {
        this.#jobs.delete(id);
        this.#pausedUntil.set(id, clock.monotonicMs() + pauseMs);
        this.#term.wake(pauseMs);
      });
  }

  async #deploy(preview: Preview, settings: PreviewSettings, job: Job): Promise<number> {
    const signal = AbortSignal.any([job.abort.signal, this.#term.signal]);
    const git = this.#ports.view((tx) => requireStackGit(tx, preview.source));
    const input = { preview, settings, git, signal };
    const deployer = new PreviewDeployer(this.#ports, input, this.#term.signal);
    const [key, commit = ''] = [attemptKeyOf(preview, settings), permittedCommitOf(preview)];
    const isSeeding = this.#ports.view((tx) => needsSeed(tx, preview, settings));
    try {
      if (isSeeding) {
        await new PreviewSeeder(this.#ports, input, deployer).run();
        return 0;
      }
      job.key = key;
      const deploymentId = await deployer.deploy(commit);
      await this.#patch(preview, (tx) => ({
        attempt: defined({ key, deploymentId }),
        deployed: defined({ commit, url: previewUrlOf(tx, preview, settings) }),
      }));
    } catch (cause) {
      if (signal.aborted || !isSwarmError(cause) || isTransient(cause)) {
        throw cause;
      }
      const [error, nowMs] = [failureMessage(cause.message), this.#ports.clock.nowMs()];
      const delayMs = preview.attempt?.key === key ? RETRY_MS.rejected : RETRY_MS.first;
      const retryAtMs = isFinalBuildError(cause) ? undefined : nowMs + delayMs;
      // An outage of the Git server, or the loss of a build node, does not end a seed.
      await this.#patch(preview, () =>
        isSeeding && cause.details['isFinal'] !== false
          ? { removal: { cause: 'unscrubbed', sinceMs: nowMs, error } }
          : { attempt: defined({ key, error, retryAtMs }) },
      );
    }
    return 0;
  }

  async #remove(preview: Preview): Promise<number> {
    try {
      return (await removeStep(this.#ports, preview, this.#term.signal)) ? 0 : RETRY_MS.removal;
    } catch (cause) {
      const { removal } = preview;
      const error = failureMessage(errorMessage(cause));
      if (removal !== undefined && removal.cause !== 'unscrubbed' && removal.error !== error) {
        await this.#ports.update(leaderContext(this.#ports), (tx) => {
          this.#term.signal.throwIfAborted();
          // A completion that timed out may have been committed.
          if (isDeepEqual(tx.get('preview', preview.id)?.removal, removal)) {
            tx.patch('preview', preview.id, { removal: { ...removal, error } });
          }
        });
      }
      throw cause;
    }
  }

  /** A removal that has started in the meantime takes precedence. */
  async #patch({ id }: Preview, fieldsOf: (tx: ReadTx) => PatchFields<Preview>): Promise<void> {
    await this.#ports.update(leaderContext(this.#ports), (tx) => {
      this.#term.signal.throwIfAborted();
      if (tx.get('preview', id)?.removal === undefined) {
        tx.patch('preview', id, fieldsOf(tx));
      }
    });
  }
}
