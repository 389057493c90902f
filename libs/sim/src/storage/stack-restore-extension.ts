import { ControllerLoop } from '@skep/controlplane';
import { StackRestoreController } from '@skep/controlplane/stacks';
import { STACK_LABEL, type ServiceSpec, type StackRestore } from '@skep/model';
import { isRestoreActive } from '@skep/orchestrator/core/commands/restore-hold';
import { assertNoStackOperation } from '@skep/orchestrator/core/commands/stack-hold';
import { cancelStackRestore } from '@skep/orchestrator/features/stack-restore/restore-steps';
import { startStackRestore } from '@skep/orchestrator/features/stack-restore/start-restore';
import { deployStack } from '@skep/orchestrator/features/stacks/stack';
import { startStack } from '@skep/orchestrator/features/stacks/stack-stop';
import type { AppliedEntry, ReadTx, WriteTx } from '@skep/store';

import {
  AnytimeStackIsConsistent,
  STACK_VOLUMES,
  isStackVolume,
} from '../checkers/anytime-stack-is-consistent.ts';
import { tagOf } from '../releases/release-specs.ts';
import type { Problem } from '../swarm/convergence.ts';
import type { Duties, ManagerParts } from '../swarm/manager-extension.ts';
import type { Command } from '../swarm/requests.ts';
import type { SimContainer } from '../swarm/sim-engine.ts';
import type { ExtensionContext } from '../swarm/swarm-world.ts';
import { NO_REPAIR_LABEL } from '../swarm/workload.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';
import type { StorageParts } from './storage-parts.ts';
import { pickAt } from './storage-workload.ts';

const STACK = 'erp';

/** Users release a stack with volumes on two nodes, restore it in place, cancel restores, and try to start it at any time. */
export class StackRestoreExtension implements WorldExtension {
  readonly #context: ExtensionContext;
  readonly #parts: StorageParts;
  readonly #checker = new AnytimeStackIsConsistent();
  readonly #restores = new Map<string, StackRestore>();

  constructor(context: ExtensionContext, parts: StorageParts) {
    this.#context = context;
    this.#parts = parts;
  }

  duties({ ports, watch }: ManagerParts): Duties {
    return {
      leader: [new ControllerLoop(ports, (term) => new StackRestoreController({ ...ports, watch }, term))],
    };
  }

  nextCommand(): Command {
    const { random } = this.#context;
    const [kind, share] = [random.nextFloat(), random.nextFloat()];
    return (tx) => {
      if (kind < 0.15 || tx.byName('stack', STACK) === undefined) {
        this.#release(tx);
      } else if (kind < 0.55) {
        this.#restore(tx, share);
      } else if (kind < 0.6) {
        cancelStackRestore(tx, STACK, false);
      } else {
        startStack(tx, STACK);
      }
    };
  }

  onContainer(host: number, { volumes, state, image }: SimContainer): void {
    const { disks } = this.#parts;
    const disk = disks.of(this.#context.world.hosts[host - 1]?.nodeId ?? '');
    for (const name of volumes.filter((each) => isStackVolume(each) && state !== 'exited')) {
      const copy = disk.open(name);
      if (state === 'running') {
        this.#checker.onStarted(
          tagOf(image),
          copy,
          STACK_VOLUMES.flatMap((each) => disks.copies(each)),
        );
        disk.advance(name);
        disk.append(name, tagOf(image));
      }
    }
  }

  onApplied(_tx: ReadTx, { events }: AppliedEntry): void {
    for (const event of events) {
      if (event.kind === 'stackRestore' && event.new?.stack === STACK) {
        this.#restores.set(event.id, event.new);
      }
    }
  }

  get figures(): Record<string, number> {
    const all = [...this.#restores.values()];
    const stackRestores = all.filter(({ phase }) => phase === 'completed').length;
    return {
      stackRestores,
      abortedStackRestores: all.length - stackRestores,
      partialStackRestores: all.filter(({ isPartial }) => isPartial === true).length,
    };
  }

  problem(): Problem | undefined {
    const active = [...this.#restores.values()].find(isRestoreActive);
    return (
      active && {
        property: 'eventually_transfersEnd',
        text: `the stack restore is in the phase ${active.phase}`,
      }
    );
  }

  #release(tx: WriteTx): void {
    assertNoStackOperation(tx, STACK);
    const nodeId = this.#context.world.hosts[1]?.nodeId ?? '';
    const services = STACK_VOLUMES.map((name, at): ServiceSpec => ({
      name,
      labels: { [STACK_LABEL]: STACK, [NO_REPAIR_LABEL]: '' },
      mode: { type: 'replicated', replicas: 1 },
      update: { parallelism: 1, monitorNs: 1e9, failureAction: 'continue', order: 'stop-first' },
      task: {
        container: {
          image: `good:${String(tx.logIndex)}`,
          mounts: [{ type: 'volume', source: name, target: '/data' }],
        },
        restart: { delayNs: 1e9 },
        // A move can change the constraint.
        placement: tx.byName('service', name)?.spec.task.placement ?? {
          constraints: [`node.id${at === 0 ? '==' : '!='}${nodeId}`],
        },
      },
    }));
    deployStack(
      tx,
      { name: STACK, services, secrets: [], configs: [], networks: [], deployedBy: 'user' },
      this.#parts.env,
    );
  }

  #restore(tx: WriteTx, share: number): void {
    const { backups, env } = this.#parts;
    const { copies } = backups;
    const backup =
      pickAt(
        copies.filter(({ name }) => isStackVolume(name)),
        share,
      )?.backup ?? '';
    assertNoStackOperation(tx, STACK);
    const saved = backups.readState(backup);
    const actor = { name: 'user', from: String(tx.logIndex), via: 'system' } as const;
    // Planted bug: the restore takes the services from the current state.
    const source = this.#context.plant === 'keepStackRevision' ? tx : saved;
    startStackRestore(
      tx,
      { stack: STACK, backup, saved: source, copies, actor, isSelected: true, replace: true },
      env,
    );
    // An earlier restore of an unfinished update leaves the services on different releases.
    const releases = STACK_VOLUMES.map((name) =>
      tagOf(saved.byName('service', name)?.spec.task.container.image ?? ''),
    );
    const volumes = copies.filter((copy) => copy.backup === backup && isStackVolume(copy.name));
    const hasRevisions = volumes.every(({ revision }) => revision !== undefined);
    this.#checker.onRequested(
      tx.logIndex,
      Math.max(...releases),
      hasRevisions,
      volumes.map(({ name }) => name),
    );
  }
}
