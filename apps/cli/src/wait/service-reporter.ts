import type { ServiceResult } from '@skep/contract';

import type { Connection } from '../connection/connection.ts';
import { ignoreNotFound } from '../connection/errors.ts';
import { formatTerm } from '../terminal/deployment-text.ts';
import { languageHeader, terminalReader } from '../terminal/locale.ts';
import { note, noteWarnings } from '../terminal/output.ts';
import type { ProgressLine } from '../terminal/progress-line.ts';
import { formatSchedule } from '../terminal/schedule-text.ts';
import { formatStopped } from '../terminal/stopped-text.ts';
import { lastLogLines, lastStepLines } from './last-lines.ts';
import {
  causeText,
  culpritOf,
  deadlineText,
  failureText,
  progressText,
  unfinishedStepOf,
  type ServiceSnapshot,
} from './service-text.ts';
import type { ServiceTarget } from './verdict.ts';

/** Shows the progress of one service, and explains its result. */
export class ServiceReporter {
  readonly #connection: Connection;
  readonly #target: ServiceTarget;
  readonly #line: ProgressLine;
  #result: ServiceResult | undefined;
  #snapshot: ServiceSnapshot | undefined;
  /** The explanation of its failure. It outlasts the rollback of the stack, which repairs the service. */
  #failure: string | undefined;
  #hasShownDetails = false;
  #isDone: boolean;
  isRemoved = false;

  constructor(connection: Connection, target: ServiceTarget, line: ProgressLine) {
    const { spec, schedule, stopped } = target;
    this.#connection = connection;
    this.#target = target;
    this.#line = line;
    this.#isDone = stopped !== undefined;
    if (stopped !== undefined) {
      note(`${spec.name}: saved but not started: ${formatStopped({ spec })}`);
    } else if (schedule !== undefined) {
      line.end(`${spec.name}: scheduled, ${formatSchedule(schedule, Date.now())}`);
    }
  }

  get id(): string {
    return this.#target.id;
  }

  /** Shows the state of the service. `isReplaced` is set once the rollback of its stack has started. */
  async report(result: ServiceResult, isReplaced: boolean): Promise<void> {
    const { name } = this.#target.spec;
    this.#result = result;
    if (this.#isDone || (isReplaced && (result.failure === undefined || this.#hasShownDetails))) {
      return;
    }
    const snapshot = await this.#read();
    if (snapshot === undefined) {
      return;
    }
    if (result.state === 'live') {
      this.#isDone = true;
      this.#showLive(snapshot);
      return;
    }
    if (result.state === 'inProgress' || result.waitsFor === 'rollback') {
      this.#line.show(`${name}: ${this.#status()}${deadlineText(snapshot, result)}`, name);
    }
    if (result.state === 'failed' || result.state === 'rolledBack') {
      this.#failure = isReplaced ? this.#failure : (failureText(snapshot, result) ?? this.#failure);
      await this.#showLastLines();
    }
  }

  /** Prints what a user can do next, after a wait that has succeeded without a result. */
  noteNextStep(): void {
    const { name } = this.#target.spec;
    if (this.#result?.waitsFor === 'promotion') {
      note(
        `${name}: waiting for promotion; run "swarm service promote ${name}" or "swarm service rollback ${name}"`,
      );
    } else if (this.#result?.waitsFor === 'resume') {
      note(`${name}: saved, but its update is paused; run "swarm service resume ${name}"`);
    }
  }

  /**
   * Returns why the wait has failed for this service, and prints its last log lines and the remedy. `unfinished` labels
   * a service without a result.
   */
  async explain(unfinished: string, isReplaced: boolean): Promise<string | undefined> {
    const reason = this.#isDone ? undefined : this.#reason(unfinished, isReplaced);
    const { next = '', command } = this.#snapshot?.view.why ?? {};
    if (reason !== undefined && !isReplaced && this.#result?.state !== 'superseded') {
      await this.#showLastLines();
      if (next !== '') {
        note(`${this.#target.spec.name}: ${next}${command === undefined ? '' : `\n  ${command}`}`);
      }
    }
    return reason && `service ${this.#target.spec.name}: ${reason}`;
  }

  #reason(unfinished: string, isReplaced: boolean): string | undefined {
    const { spec } = this.#target;
    const result = this.#result;
    const recorded = result?.failure?.message.replace(`${spec.name}: `, '');
    if (isReplaced || result === undefined) {
      return this.#failure ?? recorded;
    }
    if (result.state === 'superseded') {
      return this.isRemoved ? 'removed while waiting' : 'superseded by another update';
    }
    if (result.state !== 'inProgress') {
      // The state of the service does not show that a deadline has passed.
      const explained = result.failure?.isOverdue === true ? undefined : this.#failure;
      return explained ?? recorded ?? formatTerm(result.state);
    }
    return this.#unfinishedReason(unfinished, result);
  }

  #unfinishedReason(unfinished: string, result: ServiceResult): string {
    const [{ spec }, snapshot] = [this.#target, this.#snapshot];
    if (result.waitsFor === 'start') {
      return formatStopped({ spec });
    }
    if (snapshot === undefined) {
      return unfinished;
    }
    if (result.waitsFor === 'repair') {
      return `${causeText(snapshot, result) ?? progressText(snapshot)} (see "swarm why ${spec.name}")`;
    }
    const isHeld = result.waitsFor === 'resume' || snapshot.view.waitingFor?.failure !== undefined;
    return (isHeld ? failureText(snapshot, result) : undefined) ?? `${unfinished}: ${this.#status()}`;
  }

  #status(): string {
    const [result, snapshot] = [this.#result, this.#snapshot];
    const cause = snapshot && result && causeText(snapshot, result);
    return `${snapshot === undefined ? '' : progressText(snapshot)}${cause === undefined ? '' : `  (${cause})`}`;
  }

  /** A deployment does not depend on the services that it leaves unchanged, so their problems are only warnings. */
  #showLive(snapshot: ServiceSnapshot): void {
    const { spec, schedule, slots, why } = snapshot.view;
    if (schedule !== undefined) {
      return;
    }
    if (why !== undefined && slots !== undefined && slots.healthy < slots.desired) {
      this.#line.clear();
      noteWarnings([`service ${spec.name}: ${why.headline}`]);
    } else {
      this.#line.end(`${spec.name}: converged, ${progressText(snapshot)}`);
    }
  }

  /** Prints the last log lines of the failing task once. They often contain the only explanation. */
  async #showLastLines(): Promise<void> {
    const [result, snapshot] = [this.#result, this.#snapshot];
    if (this.#hasShownDetails || snapshot === undefined || result === undefined) {
      return;
    }
    this.#hasShownDetails = true;
    // The rollback of the stack may have replaced the run of the `pre_start` steps.
    const { phase, taskId } = result.failure ?? {};
    const isStep = phase === 'migration' && !snapshot.tasks.some(({ id }) => id === taskId);
    const stepId = (isStep ? taskId : undefined) ?? unfinishedStepOf(snapshot.view, this.#target.specVersion);
    const task = culpritOf(snapshot, result);
    const lines = await (stepId === undefined
      ? task && lastLogLines(this.#connection, task)
      : lastStepLines(this.#connection, stepId));
    if (lines !== undefined && lines.length > 0) {
      this.#line.clear();
      note(`${this.#target.spec.name}: ${snapshot.reader.texts.labels.lines}`);
      lines.forEach((text) => note(`  ${text}`));
    }
  }

  async #read(): Promise<ServiceSnapshot | undefined> {
    const { client } = this.#connection;
    const { id } = this.#target;
    const headers = languageHeader();
    const [view, { items: tasks }] = await Promise.all([
      client.call('getService', { params: { service: id }, headers }).catch(ignoreNotFound),
      client.call('listTasks', { query: { service: [id] }, headers }),
    ]);
    const nowMs = Date.now();
    this.isRemoved = view === undefined || view.pendingDelete === true;
    this.#snapshot = view && { view, tasks, nowMs, reader: terminalReader(nowMs) };
    return this.#snapshot;
  }
}
