import { SwarmError, errorMessage, isDeepEqual, isSwarmError } from '@skep/kernel';
import type { Secret, Service } from '@skep/model';
import { DEFAULT_VAULT_INTERVAL_MS, type VaultCheck } from '@skep/model/vault';
import { findProject } from '@skep/orchestrator/core/commands/find-project';
import {
  dueFollowers,
  storeVaultValue,
  updateFollower,
  vaultSecrets,
  type VaultSecret,
} from '@skep/orchestrator/features/rotation/secret-sources';

import { coded, detailFields } from '../../cluster/audit/audit-detail.ts';
import { changeEvent, recordRevision } from '../../cluster/audit/service-change.ts';
import type { Controller, ControllerPorts, Term } from '../../consensus/leadership/controller.ts';
import { leaderContext, type ChangesState } from '../../consensus/state/state-access.ts';
import { recordServiceDeployment } from '../deployments/record.ts';
import type { VaultPort } from './vault-reader.ts';
import { vaultValueOf, type VaultValues } from './vault-session.ts';

const TICK_MS = 2000;
/** A token can have a short lifetime, so it is renewed between the checks too. */
const KEEPALIVE_MS = 30_000;

export interface VaultSyncPorts extends ChangesState, ControllerPorts {
  readonly vault: VaultPort;
  readonly newId: () => string;
}

/** `outage` and `failedWrite` can pass. A lasting error, such as a missing key, must not delay the other secrets. */
type Outcome = 'unchanged' | 'stored' | 'outage' | 'failedWrite';

interface ProjectState {
  /** The monotonic time at which the last check ended. */
  checkedAtMs?: number;
  keptAliveAtMs?: number;
  /** The settings and secrets of the last check. A change of them makes the next one due. */
  subject?: string;
  /** Whether the stored values are known to include all that changed together. */
  isComplete?: boolean;
  running?: Promise<void> | undefined;
}

/** Polls Vault for new values of secrets, stores them as new versions, and updates the services that use them. */
export class VaultSyncController implements Controller {
  readonly #ports: VaultSyncPorts;
  readonly #term: Term;
  readonly #projects = new Map<string, ProjectState>();
  readonly #checks = new Map<string, VaultCheck>();
  readonly #updateErrors = new Map<string, NonNullable<VaultCheck['error']>>();

  constructor(ports: VaultSyncPorts, term: Term) {
    this.#ports = ports;
    this.#term = term;
  }

  /** Returns the result of the last check of a secret in this term. */
  checkOf({ spec, pendingServiceIds = [] }: Secret): VaultCheck | undefined {
    const check = this.#checks.get(spec.name);
    const [updateError] = pendingServiceIds.flatMap((id) => this.#updateErrors.get(id) ?? []);
    return check && { ...check, error: check.error ?? updateError };
  }

  async reconcile(): Promise<number> {
    const secrets = this.#ports.view(vaultSecrets);
    const byProject = Map.groupBy(secrets, ({ project }) => project);
    const connected = this.#ports.view((tx) => tx.list('project').filter(({ vault }) => vault !== undefined));
    const names = new Set(secrets.map(({ secret }) => secret.spec.name));
    [...this.#checks.keys()].filter((name) => !names.has(name)).forEach((name) => this.#checks.delete(name));
    for (const project of new Set([...byProject.keys(), ...connected.map(({ name }) => name)])) {
      const state = this.#stateOf(project);
      // Updates wait for a complete check, so that a service gets all values that changed together.
      if (state.running === undefined && state.isComplete === true && byProject.has(project)) {
        await this.#updateFollowers(project);
      }
      this.#startIfDue(project, state, byProject.get(project) ?? []);
    }
    return TICK_MS;
  }

  /** Checks the secrets of a project now, and starts the updates of its services. */
  async sync(project: string): Promise<void> {
    const state = this.#stateOf(project);
    // A running check may have read a value before the caller changed it.
    await state.running;
    await (state.running ?? this.#start(project, state));
    this.#term.wake();
  }

  #stateOf(project: string): ProjectState {
    const state = this.#projects.get(project) ?? {};
    this.#projects.set(project, state);
    return state;
  }

  #startIfDue(project: string, state: ProjectState, secrets: readonly VaultSecret[]): void {
    const nowMs = this.#ports.clock.monotonicMs();
    const vault = this.#ports.view((tx) => findProject(tx, project)?.vault);
    const subject = JSON.stringify([
      vault,
      secrets.map(({ secret, path, key }) => [secret.spec.name, path, key]).sort(),
    ]);
    const dueMs = (state.checkedAtMs ?? -Infinity) + (vault?.intervalMs ?? DEFAULT_VAULT_INTERVAL_MS);
    if (state.running === undefined && (dueMs <= nowMs || subject !== state.subject)) {
      state.subject = subject;
      void this.#start(project, state);
    } else if (vault !== undefined && (state.keptAliveAtMs ?? -Infinity) + KEEPALIVE_MS <= nowMs) {
      state.keptAliveAtMs = nowMs;
      // The next check reports a failure.
      this.#ports.vault.authenticate(project).catch(() => undefined);
    }
  }

  #start(project: string, state: ProjectState): Promise<void> {
    state.running = this.#check(project, state).finally(() => {
      state.running = undefined;
      state.checkedAtMs = this.#ports.clock.monotonicMs();
      this.#term.wake();
    });
    return state.running;
  }

  /** Reads each path once. It never throws. */
  async #check(project: string, state: ProjectState): Promise<void> {
    const secrets = this.#ports.view(vaultSecrets).filter((each) => each.project === project);
    let outage: Promise<VaultValues> | undefined;
    const outcomes = new Set<Outcome>();
    for (const [path, readers] of Map.groupBy(secrets, (each) => each.path)) {
      const values = outage ?? this.#ports.vault.read(project, path);
      // Each further request would wait for its own timeout.
      if (
        await values.then(
          () => false,
          (error: unknown) => isSwarmError(error, 'unavailable'),
        )
      ) {
        outage = values;
      }
      for (const reader of readers) {
        outcomes.add(await this.#apply(reader, values));
      }
    }
    // An outage leaves the values as complete as they were, unless the check has written a part of them.
    const isPartial = outcomes.has('failedWrite') || (outcomes.has('outage') && outcomes.has('stored'));
    state.isComplete = !isPartial && (state.isComplete === true || !outcomes.has('outage'));
  }

  async #apply(reader: VaultSecret, values: Promise<VaultValues>): Promise<Outcome> {
    const { name } = reader.secret.spec;
    let error: VaultCheck['error'];
    let outcome: Outcome = 'unchanged';
    try {
      const data = vaultValueOf(await values, reader);
      if (!isDeepEqual(data, reader.secret.data)) {
        outcome = 'stored';
        await this.#store(reader.secret, data);
      }
    } catch (cause) {
      if (this.#term.signal.aborted || isSwarmError(cause, 'version_conflict')) {
        return 'failedWrite';
      }
      if (isSwarmError(cause, 'unavailable')) {
        outcome = outcome === 'stored' ? 'failedWrite' : 'outage';
      }
      error = this.#errorOf(cause, this.#checks.get(name)?.error, { secret: name });
    }
    this.#checks.set(name, { checkedAtMs: this.#ports.clock.nowMs(), error });
    return outcome;
  }

  #errorOf(cause: unknown, previous: VaultCheck['error'], fields: object): NonNullable<VaultCheck['error']> {
    const message = errorMessage(cause);
    if (message !== previous?.message) {
      this.#ports.log.warn({ ...fields, reason: message }, 'failed to sync a secret from Vault');
    }
    return { message, sinceMs: previous?.sinceMs ?? this.#ports.clock.nowMs() };
  }

  async #store(seen: Secret, data: Uint8Array): Promise<void> {
    const target = { kind: 'secret', id: seen.id, name: seen.spec.name };
    const audit = { action: 'secret.rotate', target, ...detailFields(coded('fromVault')) };
    await this.#ports.update({ ...leaderContext(this.#ports), audit }, (tx) => {
      this.#term.signal.throwIfAborted();
      const current = tx.byName('secret', seen.spec.name);
      // A deploy may have stored a newer value during the request.
      if (current?.id !== seen.id || !isDeepEqual(current.spec, seen.spec)) {
        throw new SwarmError('version_conflict', `secret ${seen.spec.name} changed during the check`);
      }
      storeVaultValue(tx, current, data, this.#ports);
    });
  }

  async #updateFollowers(project: string): Promise<void> {
    for (const id of this.#ports.view((tx) => dueFollowers(tx, project))) {
      try {
        await this.#update(id);
        this.#updateErrors.delete(id);
      } catch (cause) {
        this.#term.signal.throwIfAborted();
        this.#updateErrors.set(id, this.#errorOf(cause, this.#updateErrors.get(id), { service: id }));
      }
    }
  }

  async #update(serviceId: string): Promise<void> {
    const { actor, requestId } = leaderContext(this.#ports);
    const id = this.#ports.newId();
    const events = (service: Service | undefined) =>
      service === undefined
        ? []
        : [changeEvent('updated', { id: service.id, name: service.spec.name }, { actor })];
    await this.#ports.update({ actor, requestId, events }, (tx) => {
      this.#term.signal.throwIfAborted();
      const change = updateFollower(tx, serviceId);
      if (change !== undefined) {
        const message = `new value from Vault: ${change.secretNames.join(', ')}`;
        recordRevision(tx, change.after, { actor }, message);
        recordServiceDeployment(tx, change, { id, actor, trigger: 'rotation', message });
      }
      return change?.after;
    });
  }
}
