import { sleep } from '@skep/io/timers';
import { SwarmError, defined, errorMessage, isSwarmError } from '@skep/kernel';
import type { DrilledVolume } from '@skep/model';
import { nodeTitle } from '@skep/orchestrator';
import type { OneOffRequest } from '@skep/orchestrator/features/one-off/one-off';
import {
  SCRATCH_LABELS,
  checkOf,
  checkTaskOf,
  drillGroups,
  drillNodes,
  type DrillGroup,
  type DrillSlot,
} from '@skep/orchestrator/features/stack-restore/plan-drill';
import type { ReadTx } from '@skep/store';

import type { StreamChannel } from '../../../cluster/broker/stream-api.ts';
import { leaderContext, type ReadsState } from '../../../consensus/state/state-access.ts';
import type { ArchivedVolume } from '../archive/archive-catalog.ts';
import type { DrillOptions } from '../backup-ports.ts';
import type { ClusterBackups } from '../cluster-backups.ts';
import { runCheck } from './run-check.ts';
import { removeScratch, scratchName, type ScratchPorts } from './scratch-volumes.ts';

const NODES_MAX = 2;
const REMOVE_ATTEMPTS = 20;
const REMOVE_RETRY_MS = 250;

export interface DrillPorts extends ScratchPorts, ReadsState {
  readonly newId: () => string;
  readonly backups: Pick<ClusterBackups, 'stage' | 'readState'>;
  runOneOff(request: OneOffRequest): StreamChannel;
}

type Verdict = Omit<DrilledVolume, 'node' | 'name'>;

/** The restore of one group on one node. */
interface Attempt {
  readonly id: string;
  readonly nodeId: string;
  readonly saved: ReadTx;
  readonly options: DrillOptions;
  /** The scratch volume of each copy that was restored, by the name of the copy. */
  readonly scratch: Map<string, string>;
  /** Whether another node may succeed. */
  canRetry: boolean;
}

const SEVERITY = { passed: 0, inconclusive: 1, failed: 2 } as const;

/** Restores the copies of a backup into scratch volumes, one group at a time, and runs their check commands. */
export class DrillRunner {
  /** The attempts in progress. Staged files and scratch volumes with any other ID are garbage. */
  readonly activeIds = new Set<string>();
  readonly #ports: DrillPorts;

  constructor(ports: DrillPorts) {
    this.#ports = ports;
  }

  /** @throws SwarmError if the state file is unreadable, or the signal aborts. */
  async run(copies: readonly ArchivedVolume[], options: DrillOptions): Promise<DrilledVolume[]> {
    const results: DrilledVolume[] = [];
    for (const [backup, held] of Map.groupBy(copies, (copy) => copy.backup)) {
      const { state } = await this.#ports.backups.readState(backup, options.passphrase);
      for (const group of drillGroups(state, held)) {
        const verdicts = await this.#drill(group, state, options);
        verdicts.forEach((verdict, { node, name }) => results.push({ node, name, ...verdict }));
      }
    }
    return results;
  }

  async #drill(
    group: DrillGroup<ArchivedVolume>,
    saved: ReadTx,
    options: DrillOptions,
  ): Promise<Map<ArchivedVolume, Verdict>> {
    const error = 'no node is ready, active and allowed by the constraints of its services';
    const verdicts = new Map<ArchivedVolume, Verdict>(
      group.copies.map((copy) => [copy, { outcome: 'inconclusive', error }]),
    );
    for (const nodeId of this.#ports.view((tx) => drillNodes(tx, group)).slice(0, NODES_MAX)) {
      const attempt: Attempt = {
        id: this.#ports.newId(),
        nodeId,
        saved,
        options,
        scratch: new Map(),
        canRetry: false,
      };
      this.activeIds.add(attempt.id);
      try {
        for (const [index, copy] of group.copies.entries()) {
          verdicts.set(
            copy,
            await this.#restore(attempt, copy, index).catch((cause: unknown) =>
              this.#verdictOf(attempt, cause),
            ),
          );
        }
        for (const slot of group.slots) {
          const verdict = await this.#check(attempt, slot).catch((cause: unknown) =>
            this.#verdictOf(attempt, checkError(slot, cause)),
          );
          slot.copies.forEach((copy) => verdicts.set(copy, worse(verdicts.get(copy) ?? verdict, verdict)));
        }
      } finally {
        await this.#cleanUp(attempt);
      }
      if (!attempt.canRetry || [...verdicts.values()].some(({ outcome }) => outcome === 'failed')) {
        break;
      }
    }
    return verdicts;
  }

  async #restore(
    { id: transferId, nodeId, options, scratch }: Attempt,
    copy: ArchivedVolume,
    index: number,
  ): Promise<Verdict> {
    const volume = scratchName(transferId, index);
    const onProgress = (bytes: number): void => options.onProgress(bytes, copy.name);
    await this.#ports.backups.stage(copy, { nodeId, transferId, volume }, { ...options, onProgress });
    await this.#ports.request(nodeId, {
      ask: 'commitVolume',
      transferId,
      volume,
      replace: false,
      labels: SCRATCH_LABELS,
    });
    scratch.set(copy.name, volume);
    return { outcome: 'passed' };
  }

  async #check(
    { nodeId, saved, options, scratch }: Attempt,
    slot: DrillSlot<ArchivedVolume>,
  ): Promise<Verdict> {
    const ports = this.#ports;
    const service = slot.service.spec.name;
    const check = ports.view((tx) => checkOf(tx, slot));
    if (check === undefined) {
      return { outcome: 'passed' };
    }
    const task = ports.view((tx) => checkTaskOf(tx, saved, slot, scratch));
    options.signal.throwIfAborted();
    options.onProgress(0, `check of ${service}`);
    const channel = ports.runOneOff({
      ...leaderContext(ports),
      service,
      options: { entrypoint: check.command, timeoutMs: check.timeoutMs },
      sandbox: { task, nodeId, slot: slot.slot },
    });
    const failure = await runCheck(channel, options.signal);
    return failure === undefined
      ? { outcome: 'passed', isChecked: true }
      : { outcome: 'failed', isChecked: true, error: `the check of ${service} failed with ${failure}` };
  }

  /** Only corrupt data counts against the backup. */
  #verdictOf(attempt: Attempt, cause: unknown): Verdict {
    attempt.options.signal.throwIfAborted();
    if (isSwarmError(cause, 'data_loss')) {
      return { outcome: 'failed', error: errorMessage(cause) };
    }
    attempt.canRetry ||= !isSwarmError(cause, 'deadline_exceeded');
    return {
      outcome: 'inconclusive',
      error: `on ${this.#ports.view((tx) => nodeTitle(tx, attempt.nodeId))}: ${errorMessage(cause)}`,
    };
  }

  /** Frees the space for the next group. The `ScratchCollector` and the `TransferController` remove what remains. */
  async #cleanUp({ id, nodeId, scratch, options: { signal } }: Attempt): Promise<void> {
    const ports = this.#ports;
    this.activeIds.delete(id);
    await ports.request(nodeId, { ask: 'discardTransfer', transferId: id }).catch(() => undefined);
    let attempts = REMOVE_ATTEMPTS;
    for (const volume of scratch.values()) {
      for (
        ;
        attempts > 0 && !signal.aborted && !(await removeScratch(ports, nodeId, volume));
        attempts -= 1
      ) {
        await sleep(REMOVE_RETRY_MS, { timers: ports.timers });
      }
    }
  }
}

function checkError({ service }: DrillSlot<unknown>, cause: unknown): SwarmError {
  const code = isSwarmError(cause, 'deadline_exceeded') ? 'deadline_exceeded' : 'failed_precondition';
  return new SwarmError(code, `the check of ${service.spec.name} could not run: ${errorMessage(cause)}`, {
    cause,
  });
}

function worse(first: Verdict, second: Verdict): Verdict {
  const verdict = SEVERITY[second.outcome] > SEVERITY[first.outcome] ? second : first;
  return defined({ ...verdict, isChecked: first.isChecked ?? second.isChecked });
}
