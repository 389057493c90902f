import { hash } from 'node:crypto';

import { SwarmError, backoffMs, defined, errorMessage, isDeepEqual, isSwarmError } from '@skep/kernel';
import type { Preview, PreviewHealth, PreviewSettings, StackGit } from '@skep/model';
import { deploymentsOf } from '@skep/orchestrator/core/commands/deployments';
import { keyOf, type KnownHeads } from '@skep/orchestrator/features/previews/plan-previews';
import {
  previewStatusOf,
  previewsOf,
  stateOfDeployment,
} from '@skep/orchestrator/features/previews/preview-state';

import type { Term } from '../../consensus/leadership/controller.ts';
import { leaderContext } from '../../consensus/state/state-access.ts';
import { retryAtMsOf, type Forge } from '../forge/index.ts';
import { FetchTimeout } from '../gitops/fetch-timeout.ts';
import { withGitSource } from '../gitops/git-access.ts';
import { isCommitId } from '../gitops/git-names.ts';
import type { GitSource } from '../gitops/git/git-repository.ts';
import type { Requester } from '../stacks/stack-ports.ts';
import type { PreviewPorts } from './preview-ports.ts';
import { commentMarkerOf, previewReportOf, stackStatusOf, type Report } from './report-text.ts';
import { isExcluded, selectHeads } from './select-heads.ts';

/** A lost webhook is noticed within this time. */
const POLL_MS_MAX = 300_000;
/** A push sends several webhooks. */
const WEBHOOK_DEBOUNCE_MS = 1000;
const LIST_TIMEOUT_MS = 60_000;
const RETRY = { baseMs: 5000, maxMs: POLL_MS_MAX };

/** An activity that runs once at a time, and backs off after failures. Its times are monotonic. */
interface Activity {
  running?: Promise<void> | undefined;
  notBeforeMs: number;
  failures: number;
  error?: PreviewHealth['error'];
}

/** Reads the pull requests and branches of one stack, and reports the results to its Git server. */
export class SourceWatcher<C extends Requester> {
  readonly settings: PreviewSettings;
  /** Undefined until the first list. */
  known: KnownHeads | undefined;
  readonly #ports: PreviewPorts<C>;
  readonly #term: Term;
  readonly #source: string;
  readonly #forge: Forge | undefined;
  readonly #abort = new AbortController();
  readonly #polling: Activity = { notBeforeMs: 0, failures: 0 };
  readonly #reporting: Activity = { notBeforeMs: 0, failures: 0 };
  #polledMs = -Infinity;
  #checkedAtMs: number | undefined;
  #isRequested = false;
  #stackStatus: string | undefined;

  constructor(ports: PreviewPorts<C>, term: Term, source: string, settings: PreviewSettings) {
    [this.#ports, this.#term, this.#source, this.settings] = [ports, term, source, settings];
    this.#forge = ports.openForge(settings, AbortSignal.any([term.signal, this.#abort.signal]));
  }

  /** Cancels its requests, which would race with the reports of the next watcher. */
  stop(): void {
    this.#abort.abort(new SwarmError('cancelled', 'the settings of the previews have changed'));
  }

  get health(): PreviewHealth {
    return { checkedAtMs: this.#checkedAtMs, error: this.#polling.error ?? this.#reporting.error };
  }

  requestPoll(): void {
    this.#isRequested = true;
    this.#term.wake(Math.max(0, this.#polledMs + WEBHOOK_DEBOUNCE_MS - this.#ports.clock.monotonicMs()));
  }

  /** Polls now. A poll that is running may have missed the caller's change. */
  async poll(git: StackGit): Promise<void> {
    await this.#polling.running;
    await this.#run(this.#polling, () => this.#list(git));
  }

  /** Starts the poll and the reports that are due. */
  tick(git: StackGit, previews: readonly Preview[]): void {
    const atMs = this.#ports.clock.monotonicMs();
    const isIdle = ({ running, notBeforeMs }: Activity): boolean =>
      running === undefined && atMs >= notBeforeMs;
    const isSoon = this.#isRequested || this.#polling.failures > 0;
    const intervalMs = isSoon ? WEBHOOK_DEBOUNCE_MS : Math.min(git.everyMs ?? Infinity, POLL_MS_MAX);
    if (isIdle(this.#polling) && atMs - this.#polledMs >= intervalMs) {
      void this.#run(this.#polling, () => this.#list(git));
    }
    const [next] = isIdle(this.#reporting) ? this.#dueReports(previews) : [];
    if (next !== undefined) {
      void this.#run(this.#reporting, next);
    } else if (isIdle(this.#reporting)) {
      this.#reporting.error = undefined;
    }
  }

  /** Whether the Git server has the current state of a preview, or needs none. */
  isReported(preview: Preview): boolean {
    return this.#unsent(preview) === undefined;
  }

  /** A restore of the cluster changes all digests, because the Git server may have reports that are newer than the backup. */
  #digestOf(report: Report): string {
    const restoredAtMs = this.#ports.view((tx) => tx.cluster()?.recovery?.sinceMs);
    return hash('sha256', JSON.stringify([report, restoredAtMs])).slice(0, 16);
  }

  #unsent(preview: Preview): Report | undefined {
    const report = previewReportOf(
      preview,
      this.#ports.view((tx) => previewStatusOf(tx, preview).state),
    );
    const isEmpty = this.#forge === undefined || (report.status ?? report.comment) === undefined;
    return isEmpty || this.#digestOf(report) === preview.report?.digest ? undefined : report;
  }

  /** After a failure, another report goes first, so that a locked pull request does not block the others. */
  #dueReports(previews: readonly Preview[]): (() => Promise<void>)[] {
    const forge = this.#forge;
    if (forge === undefined) {
      return [];
    }
    const due = previews.flatMap((preview) => {
      const report = this.#unsent(preview);
      return report === undefined ? [] : () => this.#send(forge, preview, report);
    });
    const all = [...due, ...this.#stackReport(forge)];
    return all.slice(this.#reporting.failures % Math.max(1, all.length));
  }

  #stackReport(forge: Forge): (() => Promise<void>)[] {
    const deployment = this.#ports
      .view((tx) => deploymentsOf(tx, { kind: 'stack', name: this.#source }))
      .find(
        ({ commit, state, liveAtMs }) =>
          commit !== undefined && (state !== 'superseded' || liveAtMs !== undefined),
      );
    const [commit, state] = [deployment?.commit?.id, stateOfDeployment(deployment)];
    const key = [commit, state].join();
    const send = async (sha: string): Promise<void> => {
      await forge.setStatus(sha, stackStatusOf(this.#source, state));
      this.#stackStatus = key;
    };
    return commit === undefined || key === this.#stackStatus ? [] : [() => send(commit)];
  }

  async #send(forge: Forge, { id, head, report: sent }: Preview, report: Report): Promise<void> {
    const { commit, status, comment: body } = report;
    const digest = this.#digestOf(report);
    // A request can take effect without a response, so the previous digest must not outlast it.
    await this.#record(id, { digest: '', commentId: sent?.commentId ?? (body && '') });
    if (status !== undefined) {
      await forge.setStatus(commit, status);
    }
    const marker = commentMarkerOf(this.#source);
    const knownId = sent?.commentId === '' ? undefined : sent?.commentId;
    const commentId =
      body &&
      head.pullRequest &&
      (await forge.upsertComment(head.pullRequest.number, { marker, body, id: knownId }));
    await this.#record(id, { digest, commentId });
  }

  async #record(id: string, fields: NonNullable<Preview['report']>): Promise<void> {
    const report = defined<typeof fields>(fields);
    await this.#ports.update(leaderContext(this.#ports), (tx) => {
      this.#term.signal.throwIfAborted();
      this.#abort.signal.throwIfAborted();
      const preview = tx.get('preview', id);
      if (preview !== undefined && !isDeepEqual(preview.report, report)) {
        tx.patch('preview', id, { report });
      }
    });
  }

  async #list(git: StackGit): Promise<void> {
    const { clock } = this.#ports;
    const { settings } = this;
    [this.#isRequested, this.#polledMs] = [false, clock.monotonicMs()];
    const pullRequests = (settings.pullRequests ? await this.#forge?.listPullRequests() : undefined) ?? [];
    const branches =
      settings.branches.length === 0
        ? new Map<string, string>()
        : await this.#withGit(git, (source, signal) => this.#ports.listBranches(source, signal));
    const ownBranch = git.ref?.replace(/^refs\/heads\//, '');
    const listing = { pullRequests, branches, ownBranch };
    const [heads, ended] = [selectHeads(settings, listing), new Set<string>()];
    this.known = { heads, ended };
    const listed = new Set(heads.map(keyOf));
    const missing = this.#ports
      .view((tx) => previewsOf(tx, this.#source))
      .filter(({ head, removal }) => removal?.cause !== 'closed' && !listed.has(keyOf(head)));
    const errors: unknown[] = [];
    for (const preview of missing) {
      const isEnded =
        isExcluded(settings, listing, preview.head) ||
        (await this.#isGone(git, preview).catch((error: unknown) => void errors.push(error)));
      if (isEnded === true) {
        ended.add(keyOf(preview.head));
      }
    }
    if (errors.length > 0) {
      throw errors[0];
    }
    this.#checkedAtMs = clock.nowMs();
  }

  /** Asks the Git server about one head that its list lacks. */
  async #isGone(git: StackGit, { head, isAdmitted }: Preview): Promise<boolean> {
    if (head.pullRequest !== undefined) {
      const state = await this.#forge?.stateOfRequest(head.pullRequest.number);
      // A deleted request is indistinguishable from a hidden one, so only its expiry removes a preview with data.
      return state === 'closed' || (state === 'notFound' && isAdmitted !== true);
    }
    return this.#withGit(git, (source, signal) =>
      this.#ports.withRepository(source, signal, async (repository) => {
        const found = await repository.find(`refs/heads/${head.branch}`).catch((error: unknown) => {
          if (!isSwarmError(error, 'not_found')) {
            throw error;
          }
        });
        // A repository that is empty for a moment lacks the ref of the stack too, which throws.
        await repository.find(isCommitId(git.ref ?? '') ? undefined : git.ref);
        return found === undefined;
      }),
    );
  }

  #withGit<T>(git: StackGit, work: (source: GitSource, signal: AbortSignal) => Promise<T>): Promise<T> {
    const ports = this.#ports;
    const purpose = `list the branches of stack ${this.#source}`;
    const request = {
      location: git,
      caller: ports.callerFor(git.owner),
      owner: git.owner,
      purpose,
      isRoutine: () => true,
    };
    return withGitSource(ports, request, async (source) => {
      const timeout = new FetchTimeout(ports, LIST_TIMEOUT_MS, source.address.host);
      try {
        return await work(source, AbortSignal.any([timeout.signal, this.#term.signal]));
      } finally {
        timeout.stop();
      }
    });
  }

  /** Never rejects. */
  #run(activity: Activity, work: () => Promise<void>): Promise<void> {
    const { clock } = this.#ports;
    const succeed = (): void =>
      void Object.assign(activity, { failures: 0, error: undefined, notBeforeMs: 0 });
    const fail = (error: unknown): void => {
      const limitedMs = (retryAtMsOf(error) ?? 0) - clock.nowMs();
      activity.notBeforeMs = clock.monotonicMs() + Math.max(limitedMs, backoffMs(activity.failures, RETRY));
      activity.error = { message: errorMessage(error), sinceMs: activity.error?.sinceMs ?? clock.nowMs() };
      activity.failures += 1;
    };
    activity.running ??= work()
      .then(succeed, fail)
      .finally(() => {
        activity.running = undefined;
        this.#term.wake();
      });
    return activity.running;
  }
}
