import { ControllerLoop } from '@skep/controlplane';
import { VaultSyncController, type VaultSyncPorts, type VaultValues } from '@skep/controlplane/vault';
import { SwarmError, defined } from '@skep/kernel';
import { DEFAULT_PROJECT, type Secret, type Service } from '@skep/model';
import { VAULT_LABEL } from '@skep/model/vault';
import { Violation } from '@skep/orchestrator/checkers';
import { createPayload } from '@skep/orchestrator/features/payloads/payload';
import { setVault } from '@skep/orchestrator/features/rotation/secret-sources';
import { createService } from '@skep/orchestrator/features/services/service';
import type { Kind, ReadTx, WriteTx } from '@skep/store';

import { schedulePoisson } from '../core/poisson.ts';
import type { Problem } from '../swarm/convergence.ts';
import type { Duties, ManagerParts } from '../swarm/manager-extension.ts';
import { withOverrides } from '../swarm/swarm-plants.ts';
import type { ExtensionContext } from '../swarm/swarm-world.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';

const CHANGES_PER_MINUTE = 15;
const OUTAGES_PER_MINUTE = 3;
/** The path of each secret. Its key is its name. */
const PATHS: Readonly<Record<string, string>> = {
  user: 'secret/db',
  password: 'secret/db',
  token: 'secret/api',
};
const SERVICES: Readonly<Record<string, readonly string[]>> = {
  web: ['user', 'password', 'token'],
  worker: ['token'],
};

const valueOf = (secret: Secret | undefined): number => Number(Buffer.from(secret?.data ?? []).toString());

/** Runs the Vault controller against a server that is slow and fails. A value is the number of changes of its path. */
export class VaultExtension implements WorldExtension {
  readonly figures = { vaultRotations: 0, vaultRollouts: 0, vaultFailures: 0 };
  readonly #context: ExtensionContext;
  readonly #values = new Map<string, number>();
  /** The current version of each secret, and the values of each service, after the latest committed entry. */
  readonly #secrets = new Map<string, Secret>();
  readonly #services = new Map<
    string,
    { readonly specVersion: number; readonly values: readonly number[] }
  >();
  #outageEndMs = 0;

  constructor(context: ExtensionContext) {
    this.#context = context;
  }

  start(): void {
    const { world, random } = this.#context;
    const schedule = { queue: world.queue, random, isOn: () => world.isSafetyPhase };
    world.requests.retryUntilAcknowledged(create, () => undefined);
    schedulePoisson(schedule, CHANGES_PER_MINUTE, () => {
      const path = random.pick(Object.values(PATHS));
      this.#values.set(path, (this.#values.get(path) ?? 0) + 1);
    });
    schedulePoisson(schedule, OUTAGES_PER_MINUTE, () => this.#startOutage());
  }

  #startOutage(): void {
    const { world, random } = this.#context;
    this.#outageEndMs = world.queue.nowMs + random.nextInt(10_000);
  }

  duties(manager: ManagerParts): Duties {
    const forget = (secret: Secret): Secret => defined({ ...secret, pendingServiceIds: undefined });
    const distorted = (tx: ReadTx): ReadTx => {
      const list = (kind: Kind): unknown =>
        kind === 'secret' && this.#context.plant === 'forgetFollowers'
          ? tx.list(kind).map(forget)
          : tx.list(kind);
      return withOverrides(tx, { list } as Partial<ReadTx>);
    };
    const ports: VaultSyncPorts = {
      ...manager.ports,
      view: (fn) => manager.ports.view((tx) => fn(distorted(tx))),
      vault: { read: (_project, path) => this.#read(manager, path), authenticate: () => Promise.resolve() },
    };
    return { leader: [new ControllerLoop(ports, (term) => new VaultSyncController(ports, term))] };
  }

  /** While faults are injected, a request may fail, or return a value that is outdated by then. */
  async #read({ process }: ManagerParts, path: string): Promise<VaultValues> {
    const { world, random, plant } = this.#context;
    const value = plant === 'readStaleVault' && random.chance(0.5) ? 0 : (this.#values.get(path) ?? 0);
    const isSlow = world.isSafetyPhase && random.chance(0.2);
    await new Promise<void>((resolve) => {
      process.post(isSlow ? 1_000 + random.nextInt(9_000) : 1 + random.nextInt(50), resolve);
    });
    if (world.isSafetyPhase && (world.queue.nowMs < this.#outageEndMs || random.chance(0.1))) {
      this.figures.vaultFailures += 1;
      throw new SwarmError('unavailable', 'Vault did not respond');
    }
    const text = String(value).padEnd(plant === 'rotateEqualValue' ? random.nextInt(9) : 0);
    return { user: text, password: plant === 'splitVaultRead' ? '0' : text, token: text };
  }

  onApplied(tx: ReadTx): void {
    for (const secret of Object.keys(PATHS).flatMap((name) => tx.byName('secret', name) ?? [])) {
      this.#onSecret(secret);
    }
    tx.list('service').forEach((service) => this.#onService(tx, service));
  }

  #onSecret(secret: Secret): void {
    const { world, random } = this.#context;
    const { name } = secret.spec;
    const before = this.#secrets.get(name);
    this.#secrets.set(name, secret);
    if (before === undefined || before.id === secret.id) {
      return;
    }
    checkChange(`secret ${name}`, [valueOf(before)], [valueOf(secret)]);
    this.figures.vaultRotations += 1;
    // A failover between the two writes for one path would otherwise be rare.
    const manager = world.leader?.manager;
    if (name === 'user' && world.isSafetyPhase && world.scenario.managers > 1 && random.chance(0.15)) {
      this.#startOutage();
      manager?.pause();
      world.queue.after(3_000, () => manager?.resume());
    }
  }

  #onService(tx: ReadTx, { id, spec, specVersion }: Service): void {
    const before = this.#services.get(id);
    const values = (spec.task.container.secrets ?? []).map(({ secretId }) =>
      valueOf(tx.get('secret', secretId)),
    );
    this.#services.set(id, { specVersion, values });
    if (before === undefined || before.specVersion === specVersion) {
      return;
    }
    checkChange(`service ${id}`, before.values, values);
    const [user, password = user] = values;
    if (user !== password) {
      throw new Violation('anytime_valuesChangeTogether', `${id} got the values ${values.join()}`);
    }
    this.figures.vaultRollouts += 1;
  }

  problem(): Problem | undefined {
    for (const [id, names] of Object.entries(SERVICES)) {
      const actual = this.#services.get(id)?.values.join();
      const wanted = names.map((name) => this.#values.get(PATHS[name] ?? '') ?? 0).join();
      if (actual !== wanted) {
        return {
          property: 'eventually_currentValueIsUsed',
          text: `${id} has ${String(actual)}, not ${wanted}`,
        };
      }
    }
    return undefined;
  }
}

function checkChange(subject: string, before: readonly number[], after: readonly number[]): void {
  const text = `${subject} went from ${before.join()} to ${after.join()}`;
  if (after.some((value, index) => value < (before[index] ?? 0))) {
    throw new Violation('anytime_valuesAreInOrder', text);
  }
  if (after.join() === before.join()) {
    throw new Violation('anytime_oneRotationPerValue', text);
  }
}

/** A failed task does not pause an update, so only the controller changes the services. */
function create(tx: WriteTx): void {
  if (tx.get('service', 'web') !== undefined) {
    return;
  }
  setVault(tx, DEFAULT_PROJECT, {
    address: 'https://vault.example',
    intervalMs: 5_000,
    encryptedCredential: '',
  });
  for (const [name, path] of Object.entries(PATHS)) {
    const spec = { name, labels: { [VAULT_LABEL]: `${path}#${name}` } };
    createPayload(tx, 'secret', { spec, data: Buffer.from('0') }, { newId: () => name });
  }
  for (const [name, names] of Object.entries(SERVICES)) {
    const secrets = names.map((secretName) => ({
      secretId: '',
      secretName,
      file: { name: secretName, uid: '0', gid: '0', mode: 0o444 },
    }));
    const task = { container: { image: 'good:1', secrets }, restart: { delayNs: 1e9 } };
    const update = { monitorNs: 1e9, failureAction: 'continue' } as const;
    createService(
      tx,
      { name, mode: { type: 'replicated', replicas: 2 }, task, update },
      { newId: () => name },
    );
  }
}
