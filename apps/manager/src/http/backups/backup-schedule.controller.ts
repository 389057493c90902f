import { Controller, Inject } from '@nestjs/common';
import type { RequestOf, ResponseOf } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { withTimeout } from '@skep/io/timers';
import type { Clock } from '@skep/kernel';
import { formatBackupDestination, type BackupDestinationSpec, type BackupPlan } from '@skep/model';
import { backupProblems } from '@skep/orchestrator';
import {
  backupPlanWarnings,
  isOnlyDestination,
  removeBackupPlan,
  removeSecondaryDestination,
  removeStackBackupPlan,
  requireBackupPlan,
  setBackupPlan,
  setSecondaryDestination,
  setStackBackupPlan,
} from '@skep/orchestrator/features/backups/backup';
import type { WriteTx } from '@skep/store';

import { Writer } from '../../audit/writer.ts';
import { Ids } from '../../core/ids.ts';
import { CLOCK, CONTROL_PLANE } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';
import { toScheduleView, toStoredTiming } from './backup-views.ts';
import { RESPONSE_MS } from './backups.controller.ts';

type Changed = ResponseOf<'putBackupSchedule'>;
type Removed = ResponseOf<'removeBackupSchedule'>;

const target = { kind: 'backupSchedule' };

@Controller()
export class BackupScheduleController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(Ids) private readonly ids: Ids,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {}

  @Handles('getBackupSchedule')
  schedule(): ResponseOf<'getBackupSchedule'> {
    const nowMs = this.clock.nowMs();
    return this.controlPlane.view((tx) => {
      const [plan] = tx.list('backupPlan');
      return plan === undefined
        ? { schedule: null }
        : { schedule: toScheduleView(tx, plan, nowMs), problems: backupProblems(tx, nowMs) };
    });
  }

  @Handles('putBackupSchedule')
  async set(@Input() { body }: RequestOf<'putBackupSchedule'>, @From() caller: Caller): Promise<Changed> {
    const { destination: place, frequency, retention: keep, ...rest } = body;
    const input = { ...rest, place, timing: toStoredTiming(frequency), keep };
    const warnings = [
      ...(await this.#probe(
        place,
        this.controlPlane.view((tx) => isOnlyDestination(tx, place)),
      )),
      ...this.controlPlane.view((tx) => backupPlanWarnings(tx, input)),
    ];
    return this.#set(
      caller,
      `to ${formatBackupDestination(place)}`,
      (tx) => setBackupPlan(tx, input, this.ids),
      warnings,
    );
  }

  @Handles('putStackBackupSchedule')
  setStack(
    @Input() { params: { stack }, body }: RequestOf<'putStackBackupSchedule'>,
    @From() caller: Caller,
  ): Promise<Changed> {
    const input = { timing: toStoredTiming(body.frequency), keep: body.retention };
    return this.#set(caller, `stack ${stack}`, (tx) => setStackBackupPlan(tx, stack, input));
  }

  @Handles('putSecondaryBackupDestination')
  async setSecondary(
    @Input() { body: { destination } }: RequestOf<'putSecondaryBackupDestination'>,
    @From() caller: Caller,
  ): Promise<Changed> {
    this.controlPlane.view(requireBackupPlan);
    const warnings = await this.#probe(destination, false);
    return this.#set(
      caller,
      `secondary destination ${formatBackupDestination(destination)}`,
      (tx) => setSecondaryDestination(tx, destination),
      warnings,
    );
  }

  @Handles('removeBackupSchedule')
  remove(@From() caller: Caller): Promise<Removed> {
    return this.#remove(caller, undefined, removeBackupPlan);
  }

  @Handles('removeStackBackupSchedule')
  removeStack(
    @Input() { params: { stack } }: RequestOf<'removeStackBackupSchedule'>,
    @From() caller: Caller,
  ): Promise<Removed> {
    return this.#remove(caller, `stack ${stack}`, (tx) => removeStackBackupPlan(tx, stack));
  }

  @Handles('removeSecondaryBackupDestination')
  removeSecondary(@From() caller: Caller): Promise<Removed> {
    return this.#remove(caller, 'secondary destination', removeSecondaryDestination);
  }

  #probe(destination: BackupDestinationSpec, isOnly: boolean): Promise<string[]> {
    return withTimeout(
      this.controlPlane.backups.probe(destination, { isOnly }),
      RESPONSE_MS,
      `${formatBackupDestination(destination)} did not respond within 25 seconds; nothing was changed`,
    );
  }

  async #set(
    caller: Caller,
    detail: string,
    change: (tx: WriteTx) => BackupPlan,
    warnings: string[] = [],
  ): Promise<Changed> {
    const { value, rev } = await this.writer.write(
      caller,
      { action: 'backupSchedule.set', target, detail: () => detail },
      change,
    );
    const item = this.controlPlane.view((tx) => toScheduleView(tx, value, this.clock.nowMs()));
    return { rev, item, ...(warnings.length === 0 ? {} : { warnings }) };
  }

  async #remove(
    caller: Caller,
    detail: string | undefined,
    change: (tx: WriteTx) => BackupPlan,
  ): Promise<Removed> {
    const { rev } = await this.writer.write(
      caller,
      { action: 'backupSchedule.remove', target, detail: () => detail },
      change,
    );
    return { rev };
  }
}
