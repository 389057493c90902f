import { existsSync, readFileSync } from 'node:fs';
import type { Server } from 'node:net';
import { join } from 'node:path';

import type { Logger } from 'pino';

import { processTimers } from '@skep/io/timers';
import { defined, errorMessage } from '@skep/kernel';
import { UPGRADE_LABEL } from '@skep/model';

import { newAgentWatchdog } from './agent-watchdog.ts';
import { AuditSpool } from './audit/audit-spool.ts';
import { IdentityStore } from './cluster/identity-store.ts';
import { managerClient } from './cluster/manager-client.ts';
import { PRODUCT_VERSION, agentPaths, engineSettings, type AgentConfig } from './config/agent-config.ts';
import { hasDocker } from './config/installed.ts';
import { followManager } from './docker-api/follow-manager.ts';
import { DockerApiServer } from './docker-api/server.ts';
import { connectSwarm } from './docker-api/swarm/swarm-api.ts';
import { Engine } from './engine/engine.ts';
import { EnginePaths } from './engine/state/engine-paths.ts';
import { fetchCluster } from './fetch-cluster.ts';
import { LocalApiServer, type RunningManager } from './local-api/server.ts';
import { ClusterAttachments } from './network/attachable/cluster-attachments.ts';
import { connectInNamespace } from './network/kernel/namespace-connect.ts';
import { NetworkManager } from './network/network-manager.ts';
import { ensureServiceUser, type ServiceUser } from './process/service-user.ts';
import type { NodeProxy } from './proxy/node-proxy.ts';
import { openProxy } from './proxy/open-proxy.ts';
import { imagePortOf } from './supervise/address/cluster-ports.ts';
import { nodePortsOf, portLabels } from './supervise/address/node-ports.ts';
import { DiskMonitor } from './supervise/host/disk-monitor.ts';
import { HeldSocket, isSocketMounted, startListening } from './supervise/host/held-socket.ts';
import { purgeHost } from './supervise/host/purge-host.ts';
import { socketGroupId } from './supervise/host/socket-group.ts';
import { linkDockerSocket, unlinkSocket } from './supervise/host/socket-link.ts';
import { readUserRemapping } from './supervise/host/user-remapping.ts';
import { formatNodeVersion } from './supervise/manager/manager-build.ts';
import { DetachedLauncher, UnitLauncher } from './supervise/manager/manager-launcher.ts';
import { ManagerProcess } from './supervise/manager/manager-process.ts';
import { ManagerUpgrade } from './supervise/manager/manager-upgrade.ts';
import type { WorkerCallbacks } from './supervise/membership/membership-options.ts';
import { newNodeData } from './supervise/membership/node-data.ts';
import { SwarmMembership } from './supervise/membership/swarm-membership.ts';
import type { HostService } from './supervise/systemd/host-service.ts';
import { stopForShutdown, listStopTargets, type StopTarget } from './supervise/systemd/host-shutdown.ts';
import { ServiceCgroup } from './supervise/systemd/service-cgroup.ts';
import type { Watchdog } from './supervise/systemd/watchdog.ts';
import { detectInstallMethod } from './upgrade/install-method.ts';
import { Installer } from './upgrade/installer.ts';
import { UpgradeFollower } from './upgrade/upgrade-follower.ts';
import { NodeConditions, logConditions } from './worker/report/node-conditions.ts';
import { describeNode } from './worker/report/node-description.ts';
import { WorkerStore } from './worker/state/worker-store.ts';
import { Worker } from './worker/worker.ts';

const DEFAULT_MANAGER_USER = 'skep';
const SOCKET_MODE = 0o660;
const MANAGER_START_MS = 60_000;

interface WorkerParts {
  readonly engine: Engine;
  readonly networks: NetworkManager;
  readonly store: WorkerStore;
  readonly proxy: NodeProxy;
}

/** Wires up the components of the agent, and starts and stops them in dependency order. */
export class Swarmd {
  readonly #config: AgentConfig;
  readonly #log: Logger;
  readonly #host: HostService;
  readonly #disk: DiskMonitor;
  readonly #conditions = new NodeConditions();
  #networks: NetworkManager | undefined;
  #attachments: ClusterAttachments | undefined;
  #engine: Engine | undefined;
  #membership: SwarmMembership | undefined;
  #store: WorkerStore | undefined;
  #swarm: ReturnType<typeof connectSwarm> | undefined;
  #audit: AuditSpool | undefined;
  #docker: DockerApiServer | undefined;
  #stopEvents: (() => void) | undefined;
  #local: LocalApiServer | undefined;
  #manager: ManagerProcess | undefined;
  #worker: Worker | undefined;
  #ingress: ReturnType<typeof openProxy> | undefined;
  #cgroup: ServiceCgroup | undefined;
  #upgrade: ManagerUpgrade | undefined;
  #client: ReturnType<typeof managerClient> | undefined;
  #hostUpgrade: UpgradeFollower | undefined;
  #watchdog: Watchdog | undefined;
  #socketLink: string | undefined;

  constructor(config: AgentConfig, log: Logger, host: HostService) {
    this.#config = config;
    this.#log = log;
    this.#host = host;
    this.#disk = new DiskMonitor({ ...config, conditions: this.#conditions, log });
  }

  async start(): Promise<void> {
    const socket = { gid: this.#socketGroup(), mode: SOCKET_MODE };
    const { dataRoot, runRoot, usernsRemap } = this.#config;
    const paths = agentPaths(this.#config);
    this.#cgroup = new ServiceCgroup(this.#host.setUpCgroup(this.#config.cgroupParent, this.#log), this.#log);
    await this.#disk.start();
    const idMap = usernsRemap === undefined ? undefined : readUserRemapping(usernsRemap);
    const { service } = this.#host;
    service.status('Starting: networks');
    const identity = new IdentityStore(paths.nodeDir, this.#managerUser()?.gid ?? 0);
    // The node's own ports must be known before the first port is published.
    await identity.readState();
    const networks = await NetworkManager.open({
      stateDir: join(dataRoot, 'network'),
      runDir: join(runRoot, 'network'),
      nameservers: this.#config.dns,
      metadataAddresses: this.#config.metadataAddresses,
      nodePorts: () => nodePortsOf(identity.lastState, this.#config),
      proxyRunDir: paths.proxyRunDir,
      wireguard: { port: this.#config.wireguardPort, adopt: (pid) => this.#cgroup?.move(pid) },
      logger: this.#log,
    });
    this.#networks = networks;
    const attachments = this.#newAttachments(networks);
    service.status('Starting: containers');
    const engine = await this.#openEngine(attachments, idMap);
    this.#engine = engine;
    attachments.serve(engine);
    this.#evacuateServiceCgroup(engine);
    this.#store = new WorkerStore(paths.workerDatabase, this.#log);
    const proxy = this.#newProxy();
    const membership = this.#newMembership({ engine, networks, store: this.#store, proxy }, identity);
    this.#membership = membership;
    const swarm = (this.#swarm = connectSwarm(paths.managerSocket));
    const audit = this.#newAuditSpool(identity);
    this.#docker = new DockerApiServer({
      engine,
      networks,
      findClusterNetwork: (reference) => attachments.find(reference),
      managerClient: () => this.#client,
      swarm,
      audit: { spool: audit, swarm },
      node: membership,
      log: this.#log.child({ component: 'docker-api' }),
      buildHistoryDirectory: join(dataRoot, 'build-history'),
      versions: { product: PRODUCT_VERSION },
      labels: this.#config.labels,
      proxies: this.#config.proxies,
    });
    this.#local = new LocalApiServer({
      node: membership,
      managerSocket: paths.managerSocket,
      version: PRODUCT_VERSION,
      manager: () => this.#runningManager(),
      hostname: this.#config.hostname,
      networkProblems: () => networks.stats().problems,
      conditions: () => this.#conditions.list(),
      audit,
      purge: () => purgeHost({ engine, networks, proxy }),
      log: this.#log.child({ component: 'local-api' }),
    });
    service.status('Starting: cluster membership');
    await membership.start();
    if (this.#worker === undefined) {
      await proxy.remove();
    }
    await this.#listen(socket);
    this.#stopEvents = followManager(this.#docker, this.#swarm, {
      managerSocket: paths.managerSocket,
      events: engine.events,
      log: this.#log,
    });
    this.#upgradeManager(this.#swarm, membership);
    if (service.isEnabled) {
      const upgradeWait = (): string => this.#upgrade?.waitsFor ?? '';
      const parts = { ...paths, service, engine, membership, upgradeWait };
      this.#watchdog = newAgentWatchdog({ ...parts, log: this.#log });
      this.#watchdog.start();
    }
  }

  #openEngine(
    attachments: ClusterAttachments,
    idMap: ReturnType<typeof readUserRemapping> | undefined,
  ): Promise<Engine> {
    return Engine.open(
      defined({
        ...engineSettings(this.#config),
        networks: attachments,
        idMap,
        onLogProblems: logConditions(this.#conditions),
        onImageGcFailure: (params: Record<string, string> | undefined) =>
          this.#conditions.set('imageGcFailed', params),
        log: this.#log.child({ component: 'engine' }),
      }),
    );
  }

  #newAttachments(networks: NetworkManager): ClusterAttachments {
    this.#attachments = new ClusterAttachments({
      provider: networks.provider,
      networks,
      stateDir: join(this.#config.dataRoot, 'network'),
      timers: processTimers,
      log: this.#log.child({ component: 'attachments' }),
    });
    return this.#attachments;
  }

  #newAuditSpool(identity: IdentityStore): AuditSpool {
    this.#audit = new AuditSpool({
      path: agentPaths(this.#config).auditSpool,
      nodeId: () => identity.lastState?.nodeId,
      send: (requests) =>
        this.#client?.call('auditSocketRequests', { requests }) ??
        Promise.reject(new Error('the node has not connected yet')),
      timers: processTimers,
      log: this.#log.child({ component: 'audit' }),
    });
    return this.#audit;
  }

  #newProxy(): NodeProxy {
    this.#ingress = openProxy(agentPaths(this.#config), {
      adopt: (pid) => this.#cgroup?.move(pid),
      send: async (report) => this.#client?.call('reportFloatingIp', report),
      conditions: this.#conditions,
      timers: processTimers,
      log: this.#log.child({ component: 'proxy' }),
    });
    return this.#ingress.proxy;
  }

  async #listen(socket: { readonly gid: number; readonly mode: number }): Promise<void> {
    const paths = agentPaths(this.#config);
    await this.#docker?.listen(paths.dockerSocket, { ...socket, listen: this.#dockerListener() });
    const { link, warning } = linkDockerSocket(
      this.#config.dockerSocketLink,
      paths.dockerSocket,
      hasDocker(existsSync),
    );
    this.#socketLink = link;
    if (warning !== undefined) {
      this.#log.warn(warning);
    }
    const activatedFd = this.#host.sockets.get(paths.apiSocket);
    await this.#local?.listen(paths.apiSocket, {
      ...socket,
      listen: activatedFd === undefined ? undefined : (server) => startListening(server, { fd: activatedFd }),
    });
  }

  /** The Docker API socket outlives swarmd: either systemd or a holder process keeps it open. */
  #dockerListener(): (server: Server) => Promise<void> {
    const { dockerSocket } = agentPaths(this.#config);
    const held = new HeldSocket(dockerSocket);
    const fd = this.#host.sockets.get(dockerSocket);
    if (fd === undefined) {
      return (server) => held.listen(server);
    }
    held.killHolder();
    return (server) => startListening(server, { fd });
  }

  /** Moves container monitors out of the service's cgroup, which systemd kills when the service stops. */
  #evacuateServiceCgroup(engine: Engine): void {
    void this.#cgroup?.clear();
    engine.events.subscribe(({ kind, action }) => {
      if (kind === 'container' && action === 'start') {
        this.#cgroup?.scheduleMove();
      }
    });
  }

  /** Restarts an adopted manager if it still runs the version from before an upgrade. */
  #upgradeManager(swarm: ReturnType<typeof connectSwarm>, membership: SwarmMembership): void {
    const manager = this.#manager;
    if (manager === undefined) {
      return;
    }
    const upgrade = new ManagerUpgrade({
      isOutdated: () => manager.isOutdated,
      cluster: () => fetchCluster(swarm, membership),
      replace: async () => {
        await manager.replace(MANAGER_START_MS);
        // A new session reports the new version to the leader.
        this.#worker?.reconnect();
      },
      nowMs: () => Date.now(),
      log: this.#log.child({ component: 'supervisor' }),
    });
    this.#upgrade = upgrade;
    void upgrade.run();
  }

  /**
   * Stops all components. Containers, networks, the proxy and the manager keep running. During a host shutdown, containers stop
   * before their networks and DNS do.
   */
  async stop({ withContainers = false }: { readonly withContainers?: boolean } = {}): Promise<void> {
    let stopping: readonly StopTarget[] = [];
    this.#disk.stop();
    this.#watchdog?.stop();
    this.#upgrade?.stop();
    this.#hostUpgrade?.stop();
    this.#attachments?.close();
    this.#stopEvents?.();
    const steps: readonly (readonly [string, () => Promise<void> | undefined])[] = [
      ['floating IP', () => this.#ingress?.floatingIp.close({ isHostShutdown: withContainers })],
      ['local API', () => this.#local?.close()],
      ['Docker API', () => this.#docker?.close()],
      ['Docker API socket', () => this.#releaseSocket()],
      ['manager connection', () => this.#swarm?.close()],
      ['membership', () => this.#membership?.stop({ isRestart: !withContainers })],
      ['proxy', () => this.#ingress?.proxy.close()],
      ['service cgroup', () => this.#cgroup?.close()],
      [
        'containers',
        async () => {
          if (withContainers && this.#engine !== undefined) {
            const { exits } = new EnginePaths(this.#config.dataRoot, this.#config.runRoot);
            stopping = await listStopTargets(this.#engine.containers, exits);
          }
        },
      ],
      ['engine', () => this.#engine?.close()],
      ['container shutdown', () => stopForShutdown(stopping, this.#host.service)],
      ['networks', () => this.#networks?.close()],
    ];
    for (const [part, stop] of steps) {
      try {
        await stop();
      } catch (error) {
        this.#log.warn({ part, err: errorMessage(error) }, 'a swarmd component did not stop cleanly');
      }
    }
    this.#store?.close();
    this.#audit?.close();
  }

  #socketGroup(): number {
    const groups = readFileSync('/etc/group', 'utf8');
    const { gid, warning } = socketGroupId(this.#config.socketGroup, groups, this.#managerUser());
    if (warning !== undefined) {
      this.#log.warn(warning);
    }
    return gid;
  }

  #managerUser(): ServiceUser | undefined {
    const { managerBin, managerUser = DEFAULT_MANAGER_USER } = this.#config;
    return managerBin === undefined ? undefined : ensureServiceUser(managerUser, 'for the manager');
  }

  /**
   * Keeps the Docker API socket for the next swarmd if a container has mounted it. Otherwise removes it, so that
   * clients fail immediately.
   */
  async #releaseSocket(): Promise<void> {
    const { dockerSocket } = agentPaths(this.#config);
    if (this.#host.sockets.has(dockerSocket)) {
      return;
    }
    const mounts = ((await this.#engine?.containers.list()) ?? []).flatMap((container) => container.mounts);
    if (!isSocketMounted(dockerSocket, mounts)) {
      new HeldSocket(dockerSocket).release();
      unlinkSocket(this.#socketLink ?? dockerSocket, dockerSocket);
    }
  }

  #newMembership(parts: WorkerParts, identity: IdentityStore): SwarmMembership {
    const config = this.#config;
    const paths = agentPaths(config);
    const user = this.#managerUser();
    this.#manager = user === undefined ? undefined : this.#newManager(user);
    return new SwarmMembership({
      identity,
      manager: this.#manager,
      newWorker: (callbacks) => this.#newWorker(parts, identity, callbacks),
      dataRoot: config.dataRoot,
      raftDir: paths.raftDir,
      listenAddr: config.listenAddr,
      ports: config,
      defaultAdvertiseAddr: config.advertiseAddr,
      defaultDataPathAddr: config.dataPathAddr,
      announcements: {
        port: config.imagePort,
        listNodes: async () => (await this.#swarm?.call('listNodes', {}))?.items ?? [],
      },
      hostname: config.hostname,
      networks: parts.networks,
      log: this.#log.child({ component: 'membership' }),
    });
  }

  #newManager(user: ServiceUser): ManagerProcess | undefined {
    const config = this.#config;
    const log = this.#log.child({ component: 'supervisor' });
    const { managerRunDir, logDir } = agentPaths(config);
    const { managerUnit } = this.#host;
    return config.managerBin === undefined
      ? undefined
      : new ManagerProcess({
          ...config,
          program: config.managerBin,
          version: PRODUCT_VERSION,
          launcher:
            managerUnit === undefined
              ? new DetachedLauncher({ runDir: managerRunDir, logFile: join(logDir, 'manager.log') }, log)
              : new UnitLauncher(managerUnit),
          user,
          log,
        });
  }

  #newWorker(parts: WorkerParts, identity: IdentityStore, callbacks: WorkerCallbacks): Worker {
    const { hostname, parallelStarts, upgradeCommand } = this.#config;
    const labels = { ...this.#config.labels, ...portLabels(callbacks.state(), this.#config) };
    this.#hostUpgrade?.stop();
    const client = managerClient(callbacks.state, () => identity.readTls());
    const method = detectInstallMethod(
      { command: upgradeCommand, program: process.argv[1] ?? '' },
      existsSync,
    );
    const directory = agentPaths(this.#config).upgradeDir;
    const isService = this.#host.service.isEnabled;
    // A host without a supported installation method takes no part in cluster upgrades.
    const upgrade =
      method &&
      new UpgradeFollower({
        directory,
        installer: new Installer({ directory, method, command: upgradeCommand, isService }),
        connect: () => client.connect(),
        log: this.#log.child({ component: 'upgrade' }),
      });
    this.#client = client;
    this.#hostUpgrade = upgrade;
    this.#attachments?.joined(client, () => callbacks.state().nodeId);
    this.#worker = new Worker({
      ...parts,
      ...callbacks,
      welcomed: (welcome) => {
        callbacks.welcomed(welcome);
        this.#attachments?.forceReport();
      },
      log: this.#log.child({ component: 'worker' }),
      connectPort: connectInNamespace,
      parallelStarts,
      conditions: this.#conditions,
      describe: () =>
        describeNode(parts.engine, {
          hostname,
          version: this.#version(),
          labels: method === undefined ? labels : { ...labels, [UPGRADE_LABEL]: method },
          networks: parts.networks,
        }),
      identity: () => identity.readTls(),
      ...newNodeData({
        ...parts,
        ...callbacks,
        dataRoot: this.#config.dataRoot,
        runRoot: this.#config.runRoot,
        adopt: (pid) => this.#cgroup?.move(pid),
        conditions: this.#conditions,
        port: imagePortOf(callbacks.state(), this.#config),
        bytesPerSecond: this.#config.imageBytesPerSecond,
        identity: () => identity.readTls(),
        log: this.#log,
      }),
      upgradeRequested: () => upgrade?.trigger(),
    });
    return this.#worker;
  }

  #runningManager(): RunningManager | undefined {
    const manager = this.#manager;
    return manager?.isSupervised === true
      ? {
          version: manager.runningBuild?.version ?? '',
          build: manager.runningBuild?.digest ?? '',
          isInstalled: !manager.isOutdated,
          waitsFor: this.#upgrade?.waitsFor ?? '',
        }
      : undefined;
  }

  #version(): string {
    return this.#manager === undefined
      ? PRODUCT_VERSION
      : formatNodeVersion(PRODUCT_VERSION, {
          running: this.#manager.runningBuild,
          isOutdated: this.#manager.isOutdated,
        });
  }
}
