import { ControllerLoop } from '@skep/controlplane';
import { StackMoveController } from '@skep/controlplane/stacks';
import {
  DEFAULT_PROJECT,
  STACK_LABEL,
  qualifiedName,
  shortName,
  type ServiceSpec,
  type StackMove,
} from '@skep/model';
import { Violation } from '@skep/orchestrator/checkers';
import { isMoveActive } from '@skep/orchestrator/core/commands/find-move';
import { assertNoStackOperation } from '@skep/orchestrator/core/commands/stack-hold';
import { scaleService } from '@skep/orchestrator/features/services/service';
import { cancelStackMove, startStackMove } from '@skep/orchestrator/features/stack-move/move-steps';
import { deployStack, objectsOfStack } from '@skep/orchestrator/features/stacks/stack';
import { startStack } from '@skep/orchestrator/features/stacks/stack-stop';
import { projectOf, type AppliedEntry, type ReadTx, type WriteTx } from '@skep/store';

import { AnytimeDataIsKept, type Copy } from '../checkers/anytime-data-is-kept.ts';
import type { Problem } from '../swarm/convergence.ts';
import type { Duties, ManagerParts } from '../swarm/manager-extension.ts';
import type { Command } from '../swarm/requests.ts';
import type { SimContainer } from '../swarm/sim-engine.ts';
import type { ExtensionContext } from '../swarm/swarm-world.ts';
import { NO_REPAIR_LABEL } from '../swarm/workload.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';
import type { StorageParts } from './storage-parts.ts';

const PROJECT = 'team';
const STACK = 'crm';
const NAMES = [STACK, qualifiedName(PROJECT, STACK)];
/** Each service has a volume of its own name. */
const SERVICES = ['crm_db', 'crm_files'];

export const isMovingVolume = (name: string): boolean => SERVICES.includes(shortName(PROJECT, name));

const existing = (tx: ReadTx): string[] =>
  NAMES.filter((name) => objectsOfStack(tx, name).services.length > 0);

/** An administrator moves a stack between two projects and cancels moves, while its users deploy, scale and start it. */
export class StackMoveExtension implements WorldExtension {
  readonly #context: ExtensionContext;
  readonly #parts: StorageParts;
  /** It sees short names, so the data must be complete across a move. */
  readonly #checker = new AnytimeDataIsKept();
  readonly #moves = new Map<string, StackMove>();

  constructor(context: ExtensionContext, parts: StorageParts) {
    this.#context = context;
    this.#parts = parts;
  }

  setUp(tx: WriteTx): void {
    tx.create('project', { id: PROJECT, name: PROJECT });
  }

  duties({ ports, watch }: ManagerParts): Duties {
    const provenance = { prepare: () => Promise.resolve(), attest: () => undefined };
    return {
      leader: [
        new ControllerLoop(ports, (term) => new StackMoveController({ ...ports, watch, provenance }, term)),
      ],
    };
  }

  nextCommand(): Command {
    const kind = this.#context.random.nextFloat();
    return (tx) => {
      const [stack] = existing(tx);
      if (stack === undefined || kind < 0.1) {
        this.#release(tx, stack ?? STACK);
      } else if (kind < 0.7) {
        const project = projectOf(tx, stack) === PROJECT ? DEFAULT_PROJECT : PROJECT;
        const actor = { name: 'user', from: '', via: 'system' } as const;
        startStackMove(tx, { stack, project, actor }, this.#parts.env);
      } else if (kind < 0.75) {
        cancelStackMove(tx, stack);
      } else if (kind < 0.85) {
        scaleService(tx, { service: `${stack}_files`, replicas: kind < 0.78 ? 0 : 1 });
      } else {
        startStack(tx, stack);
      }
    };
  }

  /** A program writes as it starts and as it stops, so the last write follows every pass but the final one. */
  onContainer(host: number, { taskId, volumes, state }: SimContainer): void {
    const { disks } = this.#parts;
    const disk = disks.of(this.#context.world.hosts[host - 1]?.nodeId ?? '');
    const shortened = (copy: Copy): Copy => ({ ...copy, name: shortName(PROJECT, copy.name) });
    for (const name of volumes.filter((each) => isMovingVolume(each) && state !== 'created')) {
      const slot = shortName(PROJECT, name);
      const writer = { taskId, slot, hasOwnCopy: false, isOneOff: false };
      if (state === 'running') {
        const all = [slot, qualifiedName(PROJECT, slot)].flatMap((each) => disks.copies(each));
        this.#checker.onStarted(writer, shortened(disk.open(name)), all.map(shortened));
        disk.advance(name);
      } else {
        this.#checker.onEnded(writer, slot);
      }
      disk.append(name, this.#checker.acknowledge(writer, slot));
    }
  }

  onApplied(tx: ReadTx, { events }: AppliedEntry): void {
    for (const event of events) {
      if (event.kind === 'stackMove' && event.new !== undefined) {
        this.#moves.set(event.id, event.new);
        this.#checkOutcome(tx, event.new);
      }
    }
  }

  get figures(): Record<string, number> {
    const stackMoves = [...this.#moves.values()].filter(({ phase }) => phase === 'completed').length;
    return { stackMoves, abortedStackMoves: this.#moves.size - stackMoves };
  }

  problem(): Problem | undefined {
    const active = [...this.#moves.values()].find(isMoveActive);
    return (
      active && {
        property: 'eventually_transfersEnd',
        text: `the stack move is in the phase ${active.phase}`,
      }
    );
  }

  #checkOutcome(tx: ReadTx, move: StackMove): void {
    const { stack, target, phase } = move;
    const [expected, other] = phase === 'completed' ? [target, stack] : [stack, target];
    const isLeftOver = Object.values(objectsOfStack(tx, other)).some(({ length }) => length > 0);
    if (
      !isMoveActive(move) &&
      (existing(tx).join() !== expected || isLeftOver || tx.stoppedServices(expected).length > 0)
    ) {
      throw new Violation(
        'anytime_stackMovesAsOne',
        `after a move that is ${phase}, ${expected} is not the one running stack`,
      );
    }
  }

  #release(tx: WriteTx, stack: string): void {
    assertNoStackOperation(tx, stack);
    const labels = { [STACK_LABEL]: stack };
    const secretName = `${stack}_key`;
    const secrets = [{ secretId: '', secretName, file: { name: 'key', uid: '0', gid: '0', mode: 0o400 } }];
    const services = SERVICES.map((service): ServiceSpec => {
      const name = qualifiedName(projectOf(tx, stack), service);
      const mounts = [{ type: 'volume' as const, source: name, target: '/data' }];
      return {
        name,
        labels: { ...labels, [NO_REPAIR_LABEL]: '' },
        mode: { type: 'replicated', replicas: 1 },
        update: { parallelism: 1, monitorNs: 1e9, failureAction: 'continue', order: 'stop-first' },
        task: {
          container: { image: `good:${String(tx.logIndex)}`, mounts, secrets },
          restart: { delayNs: 1e9 },
        },
      };
    });
    const secret = { spec: { name: secretName, labels }, data: Uint8Array.of(1) };
    deployStack(
      tx,
      { name: stack, services, secrets: [secret], configs: [], networks: [], deployedBy: 'user' },
      this.#parts.env,
    );
  }
}
