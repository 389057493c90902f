import type { CommitStatus } from '@skep/controlplane/forge';
import { STACK_LABEL, type Preview, type PreviewSettings, type Service } from '@skep/model';
import { routesOf } from '@skep/model/route-labels';
import { Violation } from '@skep/orchestrator/checkers';
import { previewSettingsOf } from '@skep/orchestrator/features/previews/preview-state';
import type { ReadTx, StoreEvent } from '@skep/store';

import type { SimDisks } from '../storage/sim-disks.ts';
import type { Problem } from '../swarm/convergence.ts';
import type { SimContainer } from '../swarm/sim-engine.ts';
import type { ExtensionContext } from '../swarm/swarm-world.ts';
import {
  FakeForge,
  OUTAGE_MESSAGE,
  SOURCE,
  SOURCE_COMMIT,
  SOURCE_VOLUME,
  type ForgeObserver,
  type Head,
} from './fake-forge.ts';

export const PROJECT = 'previews';
/** The write in a backup that the scrub command removes. */
export const PERSONAL_DATA = -1;
/** A decision can be committed after a concurrent change of the settings. */
const ENTRIES_IN_FLIGHT = 10;

/** Compares the store, the containers and the disks with the Git server and with what users have requested. */
export class PreviewChecker implements ForgeObserver {
  readonly forge: FakeForge;
  readonly approvedCommits = new Set<string>();
  readonly removedByUsers = new Set<string>();
  /** The tags of the built images. */
  readonly images = new Set<string>();
  readonly #context: ExtensionContext;
  readonly #disks: SimDisks;
  readonly #startedCommits = new Set<string>();
  readonly #liveCommits = new Set<string | undefined>();
  readonly #counts = { removedPreviews: 0, scrubbedPreviews: 0, stateRestores: 0 };
  /** The previews whose data a restored state may not know. */
  readonly #orphans = new Set<string>();
  readonly #scrubCommands = new Set<string>();
  readonly #admitted = new Set<string>();
  /** The settings after each of the latest entries. */
  #settings: readonly (PreviewSettings | undefined)[] = [];
  #wasDisabled = false;

  constructor(context: ExtensionContext, disks: SimDisks) {
    this.#context = context;
    this.#disks = disks;
    this.forge = new FakeForge(context, this);
  }

  get figures(): Record<string, number> {
    const live = [...this.forge.commits].filter(([id]) => this.#liveCommits.has(id));
    return {
      ...this.#counts,
      liveCommits: live.length,
      liveForkCommits: live.filter(([, { head }]) => head.isFork).length,
      forgeFailures: this.forge.failureCount,
    };
  }

  onFetch(commit: string): void {
    if (this.forge.commits.get(commit)?.head.isFork === true && !this.approvedCommits.has(commit)) {
      throw new Violation('anytime_forkNeedsApproval', `commit ${commit} was used without an approval`);
    }
  }

  onStatus(commit: string, { state }: CommitStatus): void {
    if (state === 'success' && !(this.#liveCommits.has(commit) && this.#startedCommits.has(commit))) {
      throw new Violation(
        'anytime_successIsLive',
        `commit ${commit} got the status success, but was never live`,
      );
    }
  }

  onStarted(nodeId: string, { labels, volumes }: SimContainer): void {
    const { commit = '', 'com.docker.swarm.service.name': service = '' } = labels;
    this.onFetch(commit);
    if (service.endsWith('_app')) {
      this.#startedCommits.add(commit);
    }
    const stored = [...this.#disks.of(nodeId).volumes.values()];
    const original = stored.find(
      ({ name, writes }) => stackOf(name) === stackOf(service) && writes.includes(PERSONAL_DATA),
    );
    if (commit !== SOURCE_COMMIT.id && original !== undefined && !this.#orphans.has(stackOf(service))) {
      throw new Violation('anytime_scrubComesFirst', `commit ${commit} could mount ${original.name}`);
    }
    for (const name of volumes) {
      if (name === SOURCE_VOLUME && service !== `${SOURCE}_db`) {
        throw new Violation('anytime_sourceIsUntouched', `${service} mounts ${name}`);
      }
      if (commit !== SOURCE_COMMIT.id && this.#disks.of(nodeId).open(name).writes.includes(PERSONAL_DATA)) {
        throw new Violation(
          'anytime_scrubComesFirst',
          `commit ${commit} runs on the personal data in ${name}`,
        );
      }
    }
  }

  onVolumeDeleted(name: string): void {
    if (name === SOURCE_VOLUME) {
      throw new Violation('anytime_sourceIsUntouched', `volume ${name} was deleted or replaced`);
    }
  }

  /** Only a user can remove the volumes and the images that are newer than the backup. */
  onRestored(): void {
    this.#counts.stateRestores += 1;
    this.#admitted.forEach((id) => this.#orphans.add(id));
  }

  onApplied(tx: ReadTx, events: readonly StoreEvent[]): void {
    if (tx.byName('stack', SOURCE) !== undefined) {
      this.#settings = [...this.#settings.slice(-ENTRIES_IN_FLIGHT), previewSettingsOf(tx, SOURCE)];
      this.#settings.forEach((each) => each?.seed?.scrub && this.#scrubCommands.add(each.seed.scrub.command));
      this.#wasDisabled ||= this.#settings.includes(undefined);
    }
    events.forEach((event) => this.#onEvent(tx, event));
  }

  #onEvent(tx: ReadTx, event: StoreEvent): void {
    if (event.kind === 'preview' && event.new !== undefined) {
      this.#checkAdmission(tx, event.old, event.new);
      this.#checkRemoval(event.old, event.new);
      this.#checkSeed(tx, event.old, event.new);
    } else if (event.kind === 'deployment' && event.new?.liveAtMs !== undefined) {
      this.#liveCommits.add(event.new.commit?.id);
    } else if (event.kind === 'stack' && event.old?.name === SOURCE) {
      assertUnchanged(`stack ${SOURCE}`, event.old.revision, event.new?.revision);
    } else if (event.kind === 'service') {
      checkService(tx, event.old, event.new);
    }
  }

  #checkAdmission(tx: ReadTx, before: Preview | undefined, { id, isAdmitted }: Preview): void {
    const maxCount = Math.max(...this.#settings.map((settings) => settings?.maxCount ?? 0));
    if (isAdmitted === true && before?.isAdmitted !== true) {
      this.#admitted.add(id);
      if (admittedIds(tx).length > maxCount) {
        throw new Violation(
          'anytime_previewMaximumHolds',
          `${id} exceeds the maximum of ${String(maxCount)}`,
        );
      }
    }
  }

  #checkSeed(tx: ReadTx, before: Preview | undefined, { id, seed }: Preview): void {
    if (
      seed?.phase === 'restoring' &&
      before?.seed?.phase !== 'restoring' &&
      tx.byName('stack', id) !== undefined
    ) {
      throw new Violation('anytime_scrubComesFirst', `the restore for ${id} started after its deployment`);
    }
    this.#counts.scrubbedPreviews += Number(seed?.phase === 'ready' && before?.seed?.phase === 'cleaning');
  }

  #checkRemoval(before: Preview | undefined, preview: Preview): void {
    const { id, isAdmitted, removal } = preview;
    if (isAdmitted === true && removal !== undefined && before?.removal === undefined) {
      this.#counts.removedPreviews += 1;
      if (!this.#settings.some((settings) => this.#hasCause(preview, removal, settings))) {
        throw new Violation('anytime_removalHasCause', `${id} is being removed: ${JSON.stringify(removal)}`);
      }
    }
  }

  #hasCause(preview: Preview, removal: NonNullable<Preview['removal']>, settings?: PreviewSettings): boolean {
    switch (removal.cause) {
      case 'closed':
        return settings === undefined || this.forge.commits.get(preview.head.commit)?.head.wasClosed === true;
      case 'expired':
        return removal.sinceMs - preview.activeAtMs >= (settings?.expireAfterMs ?? Infinity);
      case 'manual':
        return this.removedByUsers.has(preview.id);
      case 'outdated':
        return settings?.seed !== undefined && this.#scrubCommands.size > 1;
      case 'unscrubbed':
        return removal.error?.includes(OUTAGE_MESSAGE) !== true;
    }
  }

  problem(tx: ReadTx): Problem | undefined {
    for (const head of this.forge.heads) {
      const preview = tx.list('preview').find((each) => each.head.branch === head.branch);
      const isWanted = head.isOpen && previewSettingsOf(tx, SOURCE) !== undefined;
      const text = isWanted ? this.#openProblem(tx, head, preview) : this.#closedProblem(head, preview);
      if (text !== undefined) {
        const property = isWanted ? 'eventually_previewMatchesHead' : 'finally_previewLeavesNothing';
        return { property, text: `${head.branch} ${text}: ${JSON.stringify(preview)}` };
      }
    }
    const owners = admittedIds(tx);
    const data = [...this.#disks.all.values()].flatMap(({ volumes }) => [...volumes.keys(), ...this.images]);
    const left = [
      ...tx.list('stack').map(({ name }) => name),
      ...[...tx.list('service'), ...tx.list('network')].map(({ spec }) => spec.name),
      ...data.filter((name) => !this.#orphans.has(stackOf(name))),
    ].find((name) => name.startsWith(`${PROJECT}--`) && !owners.includes(stackOf(name)));
    return left === undefined
      ? undefined
      : { property: 'finally_previewLeavesNothing', text: `${left} remains` };
  }

  #closedProblem({ comments: [comment] }: Head, preview: Preview | undefined): string | undefined {
    if (preview !== undefined) {
      return 'still has a record';
    }
    const isReported =
      comment?.includes('Removed') !== false || this.#wasDisabled || this.#counts.stateRestores > 0;
    return isReported ? undefined : `has the comment ${comment}`;
  }

  #openProblem(tx: ReadTx, head: Head, preview: Preview | undefined): string | undefined {
    if (preview?.head.commit !== head.commit) {
      return `has no record at commit ${head.commit}`;
    }
    const { id, removal, approval, isAdmitted } = preview;
    if (removal !== undefined) {
      return removal.isDone === true && removal.cause !== 'closed' ? undefined : 'is still being removed';
    }
    const permitted = head.isFork ? approval?.commit : head.commit;
    if (isAdmitted !== true) {
      const hasSlot = admittedIds(tx).length < (previewSettingsOf(tx, SOURCE)?.maxCount ?? 0);
      return permitted === head.commit && hasSlot ? 'is not admitted' : this.#reportProblem(head, 'pending');
    }
    return this.#admittedProblem(head, id, permitted);
  }

  #admittedProblem(head: Head, stack: string, permitted = ''): string | undefined {
    const isBroken = this.forge.commits.get(permitted)?.defect !== undefined;
    const running = this.#context.world.hosts.flatMap(({ agent }) => agent.engine.running);
    const commits = running.flatMap(({ labels }) =>
      labels[STACK_LABEL] === stack ? [labels['commit']] : [],
    );
    if (!isBroken && (commits.length !== 2 || commits.some((commit) => commit !== permitted))) {
      return `does not run commit ${permitted}`;
    }
    const result = isBroken ? 'failure' : 'success';
    return this.#reportProblem(head, permitted === head.commit ? result : 'pending');
  }

  #reportProblem({ number, commit, comments }: Head, expected: CommitStatus['state']): string | undefined {
    const { status } = this.forge.commits.get(commit) ?? {};
    const [comment = ''] = comments;
    if (status !== expected) {
      return `has the status ${String(status)}, not ${expected}`;
    }
    const text = expected === 'success' ? 'Live\n' : 'Failed;';
    const isReported = comment.includes(commit) && comment.includes(text);
    return number === undefined || expected === 'pending' || isReported
      ? undefined
      : `has the comment ${comment}`;
  }
}

const admittedIds = (tx: ReadTx): string[] =>
  tx.list('preview').flatMap(({ id, isAdmitted }) => (isAdmitted === true ? id : []));

function checkService(tx: ReadTx, before: Service | undefined, after: Service | undefined): void {
  if (before?.spec.labels?.[STACK_LABEL] === SOURCE) {
    assertUnchanged(before.spec.name, before.specVersion, after?.specVersion);
  } else if (after !== undefined && after.specVersion !== before?.specVersion) {
    assertScrubbed(tx, after);
  }
}

function assertScrubbed(tx: ReadTx, { spec }: Service): void {
  const { seed } = tx.get('preview', spec.labels?.[STACK_LABEL] ?? '') ?? {};
  const isExposed = routesOf(spec).length > 0 || spec.task.container.labels?.['commit'] !== SOURCE_COMMIT.id;
  if (isExposed && seed !== undefined && seed.phase !== 'ready') {
    throw new Violation('anytime_scrubComesFirst', `${spec.name} was deployed before the scrub`);
  }
}

const stackOf = (name: string): string => name.split('_')[0] ?? '';

function assertUnchanged(subject: string, before: number, after: number | undefined): void {
  if (before !== after) {
    throw new Violation('anytime_sourceIsUntouched', `${subject} was changed or removed`);
  }
}
