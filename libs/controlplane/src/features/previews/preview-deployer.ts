import type { BuiltImages } from '@skep/compose';
import { sleep } from '@skep/io/timers';
import { SwarmError, assert, defined, formatDurationMs, isSwarmError } from '@skep/kernel';
import {
  isServingTask,
  proxySettingsOf,
  routesOf,
  terminatesTls,
  type Preview,
  type PreviewSettings,
  type StackGit,
} from '@skep/model';
import { isSeedRestored, startSeed } from '@skep/orchestrator/control/previews/preview-seed';
import { previewLabelOf } from '@skep/orchestrator/control/previews/preview-state';
import type { PatchFields, ReadTx } from '@skep/store';

import { leaderContext } from '../../consensus/state/state-access.ts';
import { GitAttempt } from '../deployments/git-attempt.ts';
import type { GitBuildPlan } from '../gitops/build-plan.ts';
import { buildCommit } from '../gitops/commit-builder.ts';
import { bodyOf, isTransient, placeholderImages, planBuilds } from '../gitops/git-deployer.ts';
import { StackFetcher, type FetchedStack } from '../gitops/stack-fetcher.ts';
import { previewHostOf, previewImageOf } from '../stacks/preview-stack.ts';
import type { Requester } from '../stacks/stack-ports.ts';
import type { PreviewPorts } from './preview-ports.ts';

const FETCH_TIMEOUT_MS = 120_000;
const RESTORE_TIMEOUT_MS = 86_400_000;
const START_TIMEOUT_MS = 900_000;
const SCRUB_TIMEOUT_MS = 3_600_000;
const POLL_MS = 500;
const IMAGES_MAX = 200;

export interface DeployJob {
  readonly preview: Preview;
  readonly git: StackGit;
  readonly settings: PreviewSettings;
  readonly signal: AbortSignal;
}

/** Takes one preview from its commit to its deployment. Each step is stored, so a new leader continues. */
export class PreviewDeployer<C extends Requester> {
  readonly #ports: PreviewPorts<C>;
  readonly #job: DeployJob;
  readonly #term: AbortSignal;
  readonly #caller: C;

  constructor(ports: PreviewPorts<C>, job: DeployJob, term: AbortSignal) {
    [this.#ports, this.#job, this.#term] = [ports, job, term];
    this.#caller = ports.confinedCaller(job.settings.owner, job.settings.project);
  }

  /** Restores the volumes and removes their personal data. */
  async seed(): Promise<void> {
    const ports = this.#ports;
    const { preview, settings, git, signal } = this.#job;
    const { seed } = settings;
    if (seed === undefined) {
      throw new SwarmError(
        'failed_precondition',
        'the seed was turned off during the restore; redeploy the preview',
      );
    }
    if (preview.seed === undefined) {
      const copies = await ports.listCopies(settings.owner);
      await ports.update({ ...leaderContext(ports), placesTasks: true }, (tx) => {
        signal.throwIfAborted();
        startSeed(tx, preview, { stack: seed.stack, copies }, ports);
      });
    }
    const { groupId = '', phase } = ports.view((tx) => tx.get('preview', preview.id)?.seed) ?? {};
    if (phase === 'restoring') {
      await this.#waitFor(
        'the restore',
        RESTORE_TIMEOUT_MS,
        (tx) => isSeedRestored(tx, groupId) || undefined,
      );
    }
    if (seed.scrub !== undefined) {
      await this.#patch({ seed: { phase: 'scrubbing', groupId } });
      // The code of the pull request must not see the original data.
      await this.deploy(git.commit.id);
      await this.#scrub(seed.scrub);
    }
    await this.#patch({ seed: { phase: 'ready', groupId } });
  }

  async #scrub({ service, command }: { readonly service: string; readonly command: string }): Promise<void> {
    const { preview, signal } = this.#job;
    const { id } = await this.#waitFor(`the start of service ${service}`, START_TIMEOUT_MS, (tx) =>
      tx.tasksByService(tx.byName('service', `${preview.id}_${service}`)?.id ?? '').find(isServingTask),
    );
    const timeout = new AbortController();
    const cancel = this.#ports.timers.after(SCRUB_TIMEOUT_MS, () =>
      timeout.abort(new SwarmError('failed_precondition', 'the scrub command timed out after 1h')),
    );
    const failure = await this.#ports
      .exec(id, command, AbortSignal.any([signal, timeout.signal]))
      .finally(cancel);
    if (failure !== undefined) {
      throw new SwarmError('failed_precondition', `the scrub command failed with ${failure}`);
    }
  }

  async #waitFor<T>(what: string, timeoutMs: number, read: (tx: ReadTx) => T | undefined): Promise<T> {
    const { clock, timers } = this.#ports;
    const { signal } = this.#job;
    for (const endMs = clock.monotonicMs() + timeoutMs; clock.monotonicMs() < endMs;) {
      const value = this.#ports.view(read);
      if (value !== undefined) {
        return value;
      }
      await sleep(POLL_MS, { timers });
      signal.throwIfAborted();
    }
    throw new SwarmError('failed_precondition', `${what} timed out after ${formatDurationMs(timeoutMs)}`);
  }

  /** Fetches, builds and deploys a commit. Returns the ID of its deployment. */
  async deploy(commit: string): Promise<string | undefined> {
    const ports = this.#ports;
    const { preview, signal } = this.#job;
    const attempt = new GitAttempt(ports, preview.id, this.#caller.actor, this.#term);
    try {
      const fetched = await this.#fetch(commit, attempt);
      const body = {
        ...bodyOf(fetched, await this.#build(fetched, attempt)),
        reset: true,
        message: `commit ${commit.slice(0, 7)}: ${fetched.commit.subject}`,
        commit: fetched.commit,
        deploymentId: attempt.id,
      };
      const deployed = await ports.stacks.deploy(preview.id, body, this.#caller, () => {
        signal.throwIfAborted();
        return undefined;
      });
      return deployed.deploymentId;
    } catch (error) {
      if (isSwarmError(error) && (!isTransient(error) || attempt.hasBuilds)) {
        await attempt.fail(error);
      }
      throw error;
    }
  }

  /** It fetches with the credentials of the stack, by commit ID, so that a later push cannot replace an approved commit. */
  async #fetch(commit: string, attempt: GitAttempt): Promise<FetchedStack> {
    const ports = this.#ports;
    const { preview, git, settings, signal } = this.#job;
    const variables = {
      ...settings.variables,
      SKEP_PREVIEW: previewLabelOf(preview),
      SKEP_PREVIEW_HOST: previewHostOf(preview, settings),
      SKEP_PREVIEW_COMMIT: commit,
    };
    const location = { ...git, ref: commit, paths: settings.paths ?? git.paths, variables };
    const isBuilding = git.build && true;
    const reading = new StackFetcher(ports).read(preview.id, location, {
      caller: ports.callerFor(git.owner),
      owner: git.owner,
      purpose: 'deploy',
      timeoutMs: FETCH_TIMEOUT_MS,
      attempt,
      signal,
      parse: ({ name, source, ...text }) =>
        ports.stacks.sources.read(name, { source, ...defined({ ...text, isBuilding }) }),
    });
    const fetched = await reading.catch((cause: unknown) => {
      throw isSwarmError(cause)
        ? new SwarmError(cause.code, cause.message, { cause, details: { ...cause.details, isFinal: false } })
        : cause;
    });
    assert(fetched !== undefined, 'without a known commit there are files');
    if (fetched.stack.problem !== undefined) {
      throw fetched.stack.problem;
    }
    return fetched;
  }

  async #build(fetched: FetchedStack, attempt: GitAttempt): Promise<BuiltImages> {
    const { preview, git, settings, signal } = this.#job;
    const tagsOf = ({ images }: GitBuildPlan): string[] =>
      images.map((image) => previewImageOf(preview, image));
    const plans = planBuilds(fetched).map((plan) => ({
      ...plan,
      options: { ...plan.options, tags: tagsOf(plan) },
    }));
    if (plans.length === 0) {
      return new Map();
    }
    const { blockers } = await this.#ports.stacks.plan(
      preview.id,
      bodyOf(fetched, placeholderImages(plans)),
      this.#caller,
    );
    if (blockers.length > 0) {
      throw new SwarmError('failed_precondition', blockers.map(({ message }) => message).join('\n'));
    }
    const known = this.#ports.view((tx) => tx.get('preview', preview.id)?.images ?? []);
    await this.#patch({ images: [...new Set([...known, ...plans.flatMap(tagsOf)])].slice(-IMAGES_MAX) });
    const buildIds: string[] = [];
    attempt.startBuilds(true);
    const images = await buildCommit(
      { ...this.#ports, callerFor: () => this.#caller },
      { name: preview.id, fetched, plans, build: git.build ?? {}, owner: settings.owner },
      {
        signal,
        onStarted: (id) => {
          buildIds.push(id);
          attempt.setBuilds(buildIds);
        },
      },
    );
    await attempt.completeBuilds();
    return images;
  }

  async #patch(fields: PatchFields<Preview>): Promise<void> {
    await this.#ports.update(leaderContext(this.#ports), (tx) => {
      this.#job.signal.throwIfAborted();
      tx.patch('preview', this.#job.preview.id, fields);
    });
  }
}

/** Returns the address of a preview that is deployed, or undefined if no service has its host. */
export function previewUrlOf(tx: ReadTx, preview: Preview, settings: PreviewSettings): string | undefined {
  const host = previewHostOf(preview, settings);
  const routes = tx.servicesByDomain(host).flatMap(({ spec }) => routesOf(spec));
  const route = routes.find(({ domains }) => domains.some((domain) => domain.host === host));
  const { httpPort, httpsPort } = proxySettingsOf(tx.cluster());
  return (
    route &&
    new URL(
      terminatesTls(route) ? `https://${host}:${String(httpsPort)}` : `http://${host}:${String(httpPort)}`,
    ).href
  );
}
