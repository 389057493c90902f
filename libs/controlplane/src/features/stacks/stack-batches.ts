import { SwarmError, isSwarmError, type Steps } from '@skep/kernel';
import { admissionNotes, admitBatches } from '@skep/orchestrator/admin/projects/quota';
import type { DeployStackInput } from '@skep/orchestrator/features/stacks/stack';
import type { StackChange } from '@skep/orchestrator/features/stacks/stack-service';
import { type WriteTx, ENTRY_BYTES_MAX, ENTRY_CHANGES_MAX } from '@skep/store';

import { coded, type AuditDetail } from '../../cluster/audit/audit-detail.ts';
import { changeParts } from './deploy-history.ts';
import { dryRunInSteps } from './dry-run.ts';
import type { Requester, StackPorts } from './stack-ports.ts';

/** The initial number of objects per batch. Each may take two writes, and a Raft entry holds 200. */
const BATCH_SIZE = 64;

interface BatchedChange<T, R> {
  readonly name: string;
  readonly action: 'stack.deploy' | 'stack.remove';
  /** Makes the complete change in a transaction that is discarded. Throws if the change is invalid. */
  readonly validate: (tx: WriteTx) => Steps<T>;
  /** Makes the next `limit` changes after those that are `done`. */
  readonly batch: (tx: WriteTx, limit: number, done: readonly StackChange[]) => StackChange[];
  /** Writes the last entry. Gets the result of `validate`. */
  readonly finish: (validated: T, done: readonly StackChange[]) => Promise<R>;
}

/**
 * Applies changes of a stack that are too large for one Raft entry. The complete change is validated before the first
 * write. Each batch is authorized and audited separately, and repeating the request completes an interrupted change.
 */
export class StackBatches<C extends Requester> {
  /** Names of the stacks with a change in progress. Only the leader writes, so a local lock is enough. */
  readonly #locked = new Set<string>();

  readonly #ports: StackPorts<C>;

  constructor(ports: StackPorts<C>) {
    this.#ports = ports;
  }

  /** @throws SwarmError `failed_precondition` while batches of another request change the stack. */
  assertUnlocked(name: string): void {
    if (this.#locked.has(name.toLowerCase())) {
      throw new SwarmError(
        'failed_precondition',
        `another request is changing stack ${name}; retry when it has finished`,
      );
    }
  }

  async apply<T, R>(caller: C, change: BatchedChange<T, R>): Promise<R> {
    const { name } = change;
    this.assertUnlocked(name);
    this.#locked.add(name.toLowerCase());
    const done: StackChange[] = [];
    try {
      const { authorizer } = this.#ports;
      const { value, allowance } = await dryRunInSteps(this.#ports, caller, function* (tx) {
        const before = tx.list('service');
        const validated = yield* change.validate(tx);
        authorizer.assertHostPermissions(tx, caller, before);
        return { value: validated, allowance: admitBatches(tx) };
      });
      const batch: typeof change.batch = (tx, ...rest) => {
        admissionNotes(tx).allowance = allowance;
        return change.batch(tx, ...rest);
      };
      await this.#writeBatches(caller, { ...change, batch }, done);
      return await change.finish(value, done);
    } catch (error: unknown) {
      if (done.length === 0 || !isSwarmError(error)) {
        throw error;
      }
      // `not_leader` promises that nothing was written.
      throw new SwarmError(
        error.code === 'not_leader' ? 'unavailable' : error.code,
        `stopped after ${String(done.length)} objects of stack ${name}: ${error.message}; run the command again to continue`,
        { cause: error, fields: error.fields, details: error.details },
      );
    } finally {
      this.#locked.delete(name.toLowerCase());
    }
  }

  async #writeBatches<T, R>(
    caller: C,
    { name, action, batch }: BatchedChange<T, R>,
    done: StackChange[],
  ): Promise<void> {
    const detail = (changes: readonly StackChange[]): AuditDetail => [
      ...coded('batch'),
      ...changeParts(changes),
    ];
    const audit = { action, target: { kind: 'stack', name }, detail };
    let limit = BATCH_SIZE;
    for (;;) {
      const size = limit;
      try {
        const { value } = await this.#ports.writer.write<StackChange[]>(caller, audit, (tx) =>
          batch(tx, size, done),
        );
        done.push(...value);
        if (value.length < size) {
          return;
        }
      } catch (error: unknown) {
        if (size === 1 || !isSwarmError(error, 'too_large')) {
          throw error;
        }
        limit = size / 2;
      }
    }
  }
}

/** Runs the steps of a deploy. @throws SwarmError `too_large` as soon as it needs more than one Raft entry. */
export function* withinOneEntry<T>(steps: Generator<StackChange | undefined, T, undefined>): Steps<T> {
  for (let changed = 0; changed <= ENTRY_CHANGES_MAX;) {
    const next = steps.next();
    if (next.done === true) {
      return next.value;
    }
    changed += next.value === undefined || next.value.op === 'none' ? 0 : 1;
    yield;
  }
  throw new SwarmError(
    'too_large',
    `the change affects more than ${String(ENTRY_CHANGES_MAX)} objects, and its file or one of its services is too large for batches; split the stack`,
    { details: { limit: 'changes' } },
  );
}

/** The space in an entry for everything but the object itself. */
const OVERHEAD_BYTES = 32 * 1024;

/**
 * Reports whether every part of a deploy that cannot be split fits into a Raft entry: the text and each spec, together with
 * their copies for the history and for rollback.
 */
export function fitsInBatches(tx: WriteTx, input: DeployStackInput): boolean {
  const bytesOf = (value: unknown): number => Buffer.byteLength(JSON.stringify(value ?? null));
  const text = Buffer.byteLength(input.source ?? '') + bytesOf(input.variables);
  const specs = input.services.map(
    (spec) => 2 * bytesOf(spec) + bytesOf(tx.byName('service', spec.name)?.spec),
  );
  return Math.max(2 * text, ...specs) + OVERHEAD_BYTES <= ENTRY_BYTES_MAX;
}
