import type { BuiltImages } from '@skep/compose';
import { SwarmError, assert, defined, isSwarmError } from '@skep/kernel';
import {
  proxySettingsOf,
  terminatesTls,
  type Preview,
  type PreviewSettings,
  type ServiceSpec,
  type StackGit,
} from '@skep/model';
import { routesOf } from '@skep/model/route-labels';
import { previewLabelOf } from '@skep/orchestrator/features/previews/preview-state';
import type { PatchFields, ReadTx } from '@skep/store';

import { leaderContext } from '../../consensus/state/state-access.ts';
import { GitAttempt } from '../deployments/git-attempt.ts';
import type { GitBuildPlan } from '../gitops/build-plan.ts';
import { buildCommit } from '../gitops/commit-builder.ts';
import { bodyOf, isTransient, placeholderImages, planBuilds } from '../gitops/git-deployer.ts';
import { StackFetcher, type FetchedStack } from '../gitops/stack-fetcher.ts';
import { composeError, type ComposeText, type ParsedCompose } from '../stacks/parse-compose.ts';
import { previewHostOf, previewImageOf } from '../stacks/preview-stack.ts';
import type { Requester } from '../stacks/stack-ports.ts';
import type { PreviewPorts } from './preview-ports.ts';

const FETCH_TIMEOUT_MS = 120_000;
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

  /** Returns the services that a commit would deploy now. */
  async servicesOf(commit: string): Promise<readonly ServiceSpec[]> {
    const { stack, errors } = await this.#parse((await this.#fetch(commit)).stack.text);
    if (stack === undefined) {
      throw composeError(errors);
    }
    return stack.services;
  }

  #parse({ name, source, ...text }: ComposeText): Promise<ParsedCompose> {
    const isBuilding = this.#job.git.build && true;
    return this.#ports.stacks.sources.read(name, { source, ...defined({ ...text, isBuilding }) });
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
  async #fetch(commit: string, attempt?: GitAttempt): Promise<FetchedStack> {
    const ports = this.#ports;
    const { preview, git, settings, signal } = this.#job;
    const variables = {
      ...settings.variables,
      SKEP_PREVIEW: previewLabelOf(preview),
      SKEP_PREVIEW_HOST: previewHostOf(preview, settings),
      SKEP_PREVIEW_COMMIT: commit,
    };
    const location = { ...git, ref: commit, paths: settings.paths ?? git.paths, variables };
    const reading = new StackFetcher(ports).read(preview.id, location, {
      caller: ports.callerFor(git.owner),
      owner: git.owner,
      purpose: 'deploy',
      timeoutMs: FETCH_TIMEOUT_MS,
      attempt,
      signal,
      parse: (text) => this.#parse(text),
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
