import { auditForwarderLoop, type ForwardedEntry } from '@skep/controlplane/audit-forwarding';
import { SwarmError } from '@skep/kernel';
import type { AuditRecord } from '@skep/model';
import { setAuditDestination } from '@skep/orchestrator/admin/cluster/audit';
import { Violation } from '@skep/orchestrator/checkers';
import type { AppliedEntry, ReadTx, WriteTx } from '@skep/store';

import { schedulePoisson } from '../core/poisson.ts';
import type { Problem } from '../swarm/convergence.ts';
import type { Duties, ManagerParts } from '../swarm/manager-extension.ts';
import type { ExtensionContext } from '../swarm/swarm-world.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';

const ENTRIES_PER_MINUTE = 90;
const FAILURE_CHANCE = 0.25;

/**
 * Runs the audit forwarder against an unreliable receiver. All managers must compute the same hashes. Every entry must
 * arrive, and for the first time only after all earlier ones.
 */
export class AuditExtension implements WorldExtension {
  readonly #context: ExtensionContext;
  /** The hash of each committed entry, by its number minus one. */
  readonly #hashes: string[] = [];
  #received = 0;
  #repeats = 0;

  constructor(context: ExtensionContext) {
    this.#context = context;
  }

  setUp(tx: WriteTx): void {
    const start = { logIndex: 0, seq: 0, number: 0 };
    setAuditDestination(tx, { id: 'siem', name: 'siem', protocol: 'tcp', host: 'receiver:514', start });
    tx.record({ ...newRecord(tx), startsChain: true });
  }

  start(): void {
    const { world, random } = this.#context;
    schedulePoisson(
      { queue: world.queue, random, isOn: () => world.isSafetyPhase },
      ENTRIES_PER_MINUTE,
      () => {
        world.guard(world.requests.command((tx) => tx.record(newRecord(tx))));
      },
    );
  }

  duties(manager: ManagerParts): Duties {
    const { ports, store } = manager;
    const forwarder = auditForwarderLoop({
      ...ports,
      historyAfter: (afterIndex, limit) => store.historyAfter(afterIndex, limit),
      auditHead: () => store.auditHead(),
      readStored: () => Promise.resolve([]),
      send: (_destination, entries) => this.#send(manager, entries),
    });
    return { leader: [forwarder] };
  }

  /** While faults are injected, the request or its response may be lost. */
  async #send({ process }: ManagerParts, entries: readonly ForwardedEntry[]): Promise<void> {
    const { world, random, plant } = this.#context;
    const isFailing = world.isSafetyPhase && random.chance(FAILURE_CHANCE);
    const latencyMs = 1 + random.nextInt(500);
    if (!isFailing || random.chance(0.5)) {
      world.queue.after(latencyMs, () => world.check(() => entries.forEach((entry) => this.#receive(entry))));
    }
    await new Promise<void>((resolve) => process.post(2 * latencyMs, resolve));
    // Planted fault: a failed request counts as delivered.
    if (isFailing && plant !== 'skipFailedAuditBatch') {
      throw new SwarmError('unavailable', 'the receiver did not respond');
    }
  }

  #receive({ logIndex, chain }: ForwardedEntry): void {
    if (chain === undefined || chain.hash !== this.#hashes[chain.number - 1]) {
      throw new Violation(
        'anytime_oneAuditChain',
        `entry ${String(logIndex)} has another hash on another manager`,
      );
    }
    if (chain.number > this.#received + 1) {
      throw new Violation(
        'anytime_auditInOrder',
        `number ${String(chain.number)} followed ${String(this.#received)}`,
      );
    }
    this.#repeats += Number(chain.number <= this.#received);
    this.#received = Math.max(this.#received, chain.number);
  }

  onApplied(_tx: ReadTx, { history }: AppliedEntry): void {
    this.#hashes.push(...history.flatMap(({ chain }) => chain?.hash ?? []));
  }

  problem(): Problem | undefined {
    return this.#received === this.#hashes.length
      ? undefined
      : {
          property: 'eventually_auditIsForwarded',
          text: `number ${String(this.#received + 1)} has not arrived`,
        };
  }

  get figures(): Record<string, number> {
    return { auditEntries: this.#received, auditRepeats: this.#repeats };
  }
}

function newRecord({ nowMs }: WriteTx): AuditRecord {
  const actor = { name: 'user', from: 'sim', via: 'system' } as const;
  return {
    type: 'audit',
    atMs: nowMs,
    actor,
    action: 'audit.test',
    target: { kind: 'cluster' },
    outcome: 'ok',
    requestId: '',
  };
}
