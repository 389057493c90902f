import { ControllerLoop } from '@skep/controlplane';
import { InventoryController, TransferController, type TransferPorts } from '@skep/controlplane/parts';
import { PreviewController } from '@skep/controlplane/previews';
import type { Requester } from '@skep/controlplane/stacks';
import { defined, type Prng } from '@skep/kernel';
import { STACK_LABEL, type PreviewSettings, type ServiceSpec } from '@skep/model';
import { createProject } from '@skep/orchestrator/admin/projects/projects';
import {
  approvePreview,
  redeployPreview,
  removePreview,
  setPreviewSettings,
} from '@skep/orchestrator/features/previews/preview-commands';
import { deployStack } from '@skep/orchestrator/features/stacks/stack';
import { beginRecovery } from '@skep/orchestrator/features/volumes/volume';
import { encodeEntry, toEntry, type AppliedEntry, type ReadTx, type WriteTx } from '@skep/store';

import { schedulePoisson } from '../core/poisson.ts';
import { DeploymentsExtension } from '../deployments/deployments-extension.ts';
import { SimDisks } from '../storage/sim-disks.ts';
import { drawStorageScenario, type StorageScenario } from '../storage/storage-scenario.ts';
import type { Problem } from '../swarm/convergence.ts';
import type { Duties, ManagerParts } from '../swarm/manager-extension.ts';
import type { Command } from '../swarm/requests.ts';
import { restoredStore } from '../swarm/restored-store.ts';
import type { SimContainer } from '../swarm/sim-engine.ts';
import type { ExtensionContext, Extensions } from '../swarm/swarm-world.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';
import { SOURCE, SOURCE_COMMIT, SOURCE_VOLUME, type Head } from './fake-forge.ts';
import { PERSONAL_DATA, PROJECT, PreviewChecker } from './preview-checker.ts';
import { previewPorts } from './preview-ports.ts';

const HEADS_MAX = 6;
const CHANGES_PER_MINUTE = 18;
const OUTAGES_PER_MINUTE = 1.5;
const REMEDY_MS = 10_000;
const OWNER = { kind: 'local', actor: 'system', name: 'system' } as const;

/** A commit that could not be fetched is retried after five minutes, so the liveness phase is longer. */
export function drawPreviewsScenario(random: Prng): StorageScenario {
  return {
    ...drawStorageScenario(random.fork('storage')),
    managers: random.pick([1, 3, 3, 3]),
    livenessMs: 700_000,
    commandsPerMinute: 6 + random.nextInt(18),
    transferPerMinute: random.nextInt(7),
    stateRestoresPerMinute: Number(random.chance(0.25)),
  };
}

export function previewExtensions(scenario: StorageScenario): Extensions {
  const deployments = new DeploymentsExtension();
  return {
    previews: (context) => new PreviewsExtension(context, scenario),
    // Its checkers do not follow a restore of the cluster.
    deployments: () =>
      scenario.stateRestoresPerMinute === 0
        ? deployments
        : { duties: (manager) => deployments.duties(manager) },
  };
}

/** Runs the preview controller with the real stack deployer and the real restore of volumes. */
class PreviewsExtension implements WorldExtension {
  readonly #context: ExtensionContext;
  readonly #scenario: StorageScenario;
  readonly #disks: SimDisks;
  readonly #checker: PreviewChecker;
  readonly #loops = new Map<string, ControllerLoop<PreviewController<Requester>>>();
  /** The heads with a commit whose task cannot start. */
  readonly #unstartable = new Set<Head>();

  constructor(context: ExtensionContext, scenario: StorageScenario) {
    this.#context = context;
    this.#scenario = scenario;
    this.#disks = new SimDisks(context, scenario, ({ name }) => {
      context.world.check(() => this.#checker.onVolumeDeleted(name));
    });
    this.#checker = new PreviewChecker(context, this.#disks);
  }

  get figures(): Record<string, number> {
    return this.#checker.figures;
  }

  start(): void {
    const { world, random } = this.#context;
    const schedule = { queue: world.queue, random, isOn: () => world.isSafetyPhase };
    const settings = this.#drawSettings();
    world.requests.retryUntilAcknowledged(
      (tx) => create(tx, settings),
      () => undefined,
    );
    schedulePoisson(schedule, CHANGES_PER_MINUTE, () => this.#changeRepository());
    schedulePoisson(schedule, OUTAGES_PER_MINUTE, () => this.#checker.forge.startOutage());
    schedulePoisson(schedule, this.#scenario.stateRestoresPerMinute, () => this.#backUpAndRestore());
    world.queue.every(REMEDY_MS, () => {
      if (!world.isSafetyPhase && this.#scenario.stateRestoresPerMinute > 0) {
        world.guard(world.requests.command((tx) => this.#removePreviewsWithoutData(tx)));
      }
    });
    // The cluster converges only if every task can start.
    world.queue.after(world.scenario.safetyMs + 1, () =>
      this.#unstartable.forEach((head) => this.#checker.forge.push(head)),
    );
  }

  /** Returns the cluster to an earlier state. The disks and the Git server keep theirs. */
  #backUpAndRestore(): void {
    const { world, random } = this.#context;
    const backup = world.leader?.manager.plane?.snapshot();
    world.queue.after(random.nextInt(25_000), () => {
      const store = backup && restoredStore(backup);
      if (store?.view().byName('stack', SOURCE) !== undefined && world.isSafetyPhase) {
        const planned = store.plan(beginRecovery, { nowMs: world.hostOf('node1').clock.nowMs() });
        store.apply(encodeEntry(toEntry(planned, { newId: () => 'recovery' })), store.logIndex + 1);
        this.#checker.onRestored();
        world.restore(store.snapshot());
      }
    });
  }

  /** A restored preview waits for a volume that was deleted after the backup. Users must remove it. */
  #removePreviewsWithoutData(tx: WriteTx): void {
    const absent = tx.list('volume').filter(({ observed }) => observed?.missing === 'absent');
    for (const { id } of tx.list('preview')) {
      if (absent.some(({ name }) => name.startsWith(`${id}_`))) {
        this.#checker.removedByUsers.add(removePreview(tx, { source: SOURCE, preview: id }).id);
      }
    }
  }

  #drawSettings(): PreviewSettings {
    const { random } = this.#context;
    const command = random.chance(0.2) ? 'scrub more' : 'scrub';
    return defined<PreviewSettings>({
      domain: 'preview.example.com',
      project: PROJECT,
      pullRequests: true,
      branches: ['branch/*'],
      variables: {},
      maxCount: 1 + random.nextInt(4),
      expireAfterMs: random.chance(0.2) ? 60_000 : 86_400_000,
      sleepAfterMs: 0,
      seed: random.chance(0.5) ? { stack: SOURCE, scrub: { service: 'db', command } } : undefined,
      password: random.chance(0.8) ? 'first' : 'second',
      owner: OWNER,
      setAtMs: 0,
    });
  }

  /** A developer opens, pushes, closes or reopens. The webhook may be lost. */
  #changeRepository(): void {
    const { world, random } = this.#context;
    const { forge } = this.#checker;
    const isNew = forge.heads.length < 2 || (forge.heads.length < HEADS_MAX && random.chance(0.3));
    const head = isNew
      ? forge.add(random.pick(['request', 'request', 'fork', 'branch'] as const))
      : random.pick(forge.heads);
    if (isNew || (head.isOpen && random.chance(0.65))) {
      const defect = random.chance(0.2)
        ? random.pick(['build', head.isFork ? 'build' : 'start'] as const)
        : undefined;
      forge.push(head, defect);
      if (defect === 'start') {
        this.#unstartable.add(head);
      }
    } else {
      [head.isOpen, head.wasClosed] = [!head.isOpen, true];
    }
    const { leader } = world;
    if (random.chance(0.8)) {
      leader?.manager.process.post(1, () => this.#loops.get(leader.nodeId)?.current?.requestPoll(SOURCE));
    }
  }

  nextCommand(): Command {
    const { random } = this.#context;
    const { forge, approvedCommits, removedByUsers } = this.#checker;
    const kind = random.nextFloat();
    const heads = forge.heads.filter(({ isFork }) => isFork || kind >= 0.4);
    if (kind >= 0.8) {
      return changeSettings(kind < 0.97 ? this.#drawSettings() : undefined);
    }
    if (heads.length === 0) {
      return () => undefined;
    }
    const { number, branch, commit } = random.pick(heads);
    const target = { source: SOURCE, preview: String(number ?? branch) };
    if (kind < 0.4) {
      approvedCommits.add(commit);
      return (tx) => approvePreview(tx, { ...target, commit, by: 'user' });
    }
    return (tx) =>
      kind < 0.7 ? redeployPreview(tx, target) : removedByUsers.add(removePreview(tx, target).id);
  }

  duties(manager: ManagerParts): Duties {
    const { ports, dispatcher } = manager;
    const [disks, checker] = [this.#disks, this.#checker];
    const volumePorts: TransferPorts = {
      ...ports,
      reports: dispatcher.volumes,
      request: (nodeId, request) => disks.request(manager, nodeId, request),
      stage: async ({ to }) => {
        const effect = (): void => disks.of(to.nodeId).stage(to, [PERSONAL_DATA, 1]);
        const workMs = this.#context.random.nextInt(2_000);
        await disks.sessions.call(manager, { nodeId: to.nodeId, workMs, effect });
        return { labels: {} };
      },
    };
    const inventoryPorts = { ...volumePorts, connectedNodeIds: () => dispatcher.connectedNodeIds() };
    const own = previewPorts({ ...this.#context, manager, disks, checker });
    const loop = new ControllerLoop(ports, (term) => new PreviewController(own, term));
    this.#loops.set(manager.nodeId, loop);
    return {
      leader: [
        new ControllerLoop(ports, (term) => new InventoryController(inventoryPorts, term)),
        new ControllerLoop(ports, (term) => new TransferController(volumePorts, term)),
        loop,
      ],
    };
  }

  onSession(nodeId: string): void {
    this.#disks.sessions.report(nodeId);
  }

  onContainer(host: number, container: SimContainer): void {
    const nodeId = this.#context.world.hosts[host - 1]?.nodeId ?? '';
    const disk = this.#disks.of(nodeId);
    if (container.state === 'created') {
      container.volumes.forEach((name) => disk.open(name));
    } else if (container.state === 'running') {
      this.#checker.onStarted(nodeId, container);
      container.volumes.forEach((name) => disk.append(disk.advance(name).name, 1));
    }
  }

  onApplied(tx: ReadTx, { events }: AppliedEntry): void {
    const { world, random } = this.#context;
    this.#checker.onApplied(tx, events);
    // A failover between a deploy and the record of its result would otherwise be rare.
    const isDeploy = events.some((event) => event.kind === 'stack' && event.new && event.new.name !== SOURCE);
    const manager = world.leader?.manager;
    if (isDeploy && world.isSafetyPhase && world.scenario.managers > 1 && random.chance(0.1)) {
      this.#checker.forge.startOutage();
      manager?.pause();
      world.queue.after(3_000, () => {
        manager?.resume();
        if (world.isSafetyPhase && random.chance(0.5)) {
          world.guard(world.requests.command(changeSettings(this.#drawSettings())));
        }
      });
    }
  }

  problem(): Problem | undefined {
    const tx = this.#context.world.leader?.manager.plane?.replica.store.view();
    return tx && this.#checker.problem(tx);
  }
}

function changeSettings(settings: PreviewSettings | undefined): Command {
  return (tx) => setPreviewSettings(tx, SOURCE, settings && { ...settings, setAtMs: tx.logIndex });
}

/** Creates the source stack, which polls every 20 s. Idempotent. */
function create(tx: WriteTx, previews: PreviewSettings): void {
  if (tx.byName('stack', SOURCE) !== undefined) {
    return;
  }
  const name = `${SOURCE}_db`;
  const db: ServiceSpec = {
    name,
    labels: { [STACK_LABEL]: SOURCE },
    mode: { type: 'replicated', replicas: 1 },
    task: {
      container: { image: 'good:1', mounts: [{ type: 'volume', source: SOURCE_VOLUME, target: '/data' }] },
      restart: { delayNs: 1e9 },
    },
  };
  const git = {
    address: 'https://git.example/shop.git',
    paths: ['compose.yaml'],
    everyMs: 20_000,
    build: {},
    owner: OWNER,
    commit: SOURCE_COMMIT,
    setAtMs: 0,
    deployedAtMs: 0,
    revision: 1,
    previews,
  };
  let count = 0;
  createProject(tx, { name: PROJECT });
  deployStack(
    tx,
    { name: SOURCE, git, services: [db], networks: [], secrets: [], configs: [], deployedBy: 'user' },
    { newId: () => `${SOURCE}${String((count += 1))}` },
  );
}
