import type { StreamRequest } from '@skep/controlplane';
import { SESSION_LEVEL, SESSION_LEVEL_LABEL, type Service } from '@skep/model';

import { FakeCluster } from './fake-cluster.ts';
import { FakeStream } from './fake-stream.ts';
import { TestApiServer } from './test-api-server.ts';

const PASSWORD = 'correct horse battery';

/** A stack in which every name and value contains `mark`. */
export const sourceOf = (mark: string, port: number): string => `services:
  web:
    image: registry.test/${mark}:1
    environment: {VALUE: ${mark}-value}
    ports: ["${String(port)}:80"]
    secrets: [pw]
    configs: [conf]
    volumes: ["data:/data"]
    deploy: {labels: {skep.domain: ${mark}.example.com, skep.domain.port: "80"}}
secrets: {pw: {content: ${mark}-secret}}
configs: {conf: {content: ${mark}-config}}
volumes: {data: {}}
`;

/** Two managers and one node, whose containers, images, volumes and logs are those of the stacks that it has. */
export class ProjectFixture {
  readonly cluster = new FakeCluster(2);
  /** The streams that were opened to the node. */
  readonly streams: StreamRequest[] = [];
  leader!: TestApiServer;
  follower!: TestApiServer;
  #port = 8000;

  async start(projects: readonly string[]): Promise<this> {
    const { cluster } = this;
    this.leader = await TestApiServer.start(cluster.managers[0]!);
    this.follower = await TestApiServer.start(cluster.managers[1]!);
    cluster.managers.forEach((manager) => {
      manager.streams = (request) => this.#open(request);
    });
    cluster.commit((tx) =>
      tx.create('node', {
        id: 'one',
        spec: { name: 'one', role: 'worker', availability: 'active' },
        status: { state: 'ready', addr: '127.0.0.1' },
        description: {
          hostname: 'one',
          platform: { architecture: 'x86_64', os: 'linux' },
          resources: { nanoCpus: 1e9, memoryBytes: 1e9 },
          engine: { version: '0.4.0', labels: { [SESSION_LEVEL_LABEL]: String(SESSION_LEVEL) } },
        },
      }),
    );
    for (const name of projects) {
      await this.leader.local().call('createProject', { body: { name } });
    }
    return this;
  }

  async stop(): Promise<void> {
    await Promise.all([this.leader.stop(), this.follower.stop()]);
  }

  root(project?: string): ReturnType<TestApiServer['local']> {
    return this.leader.local(project === undefined ? {} : { 'x-skep-project': project });
  }

  service(name: string): Service {
    return this.cluster.store.view().byName('service', name)!;
  }

  /** Deploys a stack, and adds a running task, a failed one, a volume and a certificate. */
  async deploy(project: string, mark: string): Promise<Service> {
    const body = { source: sourceOf(mark, (this.#port += 1)) };
    const { item } = await this.root(project).call('deployStack', { params: { stack: mark }, body });
    const service = this.service(`${item.name}_web`);
    const { id: serviceId, spec, specVersion } = service;
    this.cluster.commit((tx) => {
      for (const [state, desiredState] of [
        ['running', 'running'],
        ['failed', 'shutdown'],
      ] as const) {
        const id = `${mark}${state}`;
        const status = {
          state,
          atMs: tx.nowMs,
          message: '',
          err: `${mark} failed`,
          container: { containerId: id, exitCode: 1 },
        };
        const placement = { slot: 1, nodeId: 'one', networks: [], startedAtMs: tx.nowMs - 60_000 };
        tx.create('task', {
          id,
          serviceId,
          serviceName: spec.name,
          spec: spec.task,
          specVersion,
          status,
          desiredState,
          ...placement,
        });
      }
      const name = `${item.name}_data`;
      const observed = { storage: 'local', copyId: mark, hasData: true } as const;
      tx.create('volume', {
        id: `one/${name}`,
        name,
        nodeId: 'one',
        nodeName: 'one',
        observed,
        users: [{ service: spec.name, slot: 1 }],
      });
      tx.create('certificate', { id: `${mark}cert`, name: `${mark}.example.com`, source: 'acme' });
    });
    const retained = {
      taskId: `${mark}gone`,
      serviceId,
      service: spec.name,
      stack: item.name,
      nodeId: 'one',
      slot: 1,
      version: 1,
      startedAtMs: 0,
      endedAtMs: 1,
      exitCode: 0,
      sizeBytes: 1,
    };
    for (const manager of this.cluster.managers) {
      manager.retainedLogs = { tasks: [...manager.retainedLogs.tasks, retained], missing: [] };
    }
    return service;
  }

  /** Creates a user, and returns the headers of a console session. */
  async signIn(
    name: string,
    role: 'none' | 'viewer' | 'deployer',
    groups?: string[],
  ): Promise<Record<string, string>> {
    await this.root().call('createUser', {
      body: { name, role, password: PASSWORD, ...(groups && { groups }) },
    });
    const headers = { 'x-requested-with': 'console' };
    const response = await this.leader.request('POST', '/api/v1/session', {
      body: { username: name, password: PASSWORD },
      headers,
    });
    return { ...headers, cookie: response.headers.get('set-cookie')!.split(';')[0]! };
  }

  async bind(project: string, user: string, role: string): Promise<void> {
    await this.root().call('putRoleBinding', {
      params: { project, kind: 'user', subject: user },
      body: { role },
    });
  }

  #open(request: StreamRequest): FakeStream {
    this.streams.push(request);
    const stream = new FakeStream();
    const tasks = this.cluster.store.view().list('task');
    if (request.kind === 'host' && request.open.kind === 'host') {
      const text = JSON.stringify(this.#inventory()[request.open.question.ask] ?? []);
      stream.emit({ type: 'output', channel: 'stdout', data: Buffer.from(text) });
    } else if (request.kind === 'stats') {
      const stats = tasks.map(({ id }) => ({
        taskId: id,
        cpuPercent: 1,
        memoryBytes: 1,
        rxBytes: 1,
        txBytes: 1,
      }));
      stream.emit({ type: 'stats', stats } as never);
    } else if (request.kind === 'logs') {
      const ids =
        'retained' in request
          ? request.retained.map(({ taskId }) => taskId)
          : tasks
              .filter(({ id, serviceId }) =>
                Object.values(request).some((value) => value === id || value === serviceId),
              )
              .map(({ id }) => id);
      ids.forEach((taskId) =>
        stream.emit({
          type: 'lines',
          taskId,
          nodeId: 'one',
          lines: [{ tsNs: '1', stream: 'stdout', text: `log of ${taskId}` }],
        }),
      );
    }
    stream.end();
    return stream;
  }

  #inventory(): Record<string, unknown> {
    const tasks = this.cluster.store
      .view()
      .list('task')
      .filter(({ status }) => status.state === 'running');
    const userOf = ({ id, serviceName }: (typeof tasks)[number]) => ({
      containerId: id,
      name: `${serviceName}.1.${id}`,
      isRunning: true,
      taskId: id,
    });
    const image = { createdAtMs: 1, architecture: 'amd64', os: 'linux', labels: {}, digests: [], layers: [] };
    const volume = { driver: 'local', createdAtMs: 1, labels: {} };
    return {
      resolveImage: { digest: `sha256:${'f'.repeat(64)}` },
      containers: tasks.map((task) => ({
        ...{
          id: task.id,
          name: userOf(task).name,
          taskId: task.id,
          image: task.spec.container.image,
          imageId: 'sha256:1',
          command: [],
        },
        ...{
          createdAtMs: 1,
          state: 'running',
          exitCode: 0,
          isOomKilled: false,
          error: '',
          startedAtMs: 2,
          finishedAtMs: 0,
          health: 'none',
        },
        ...{ labels: {}, networks: [], ports: [], mounts: [] },
      })),
      images: [
        { ...image, id: 'shared', tags: ['busybox:1'], usedBy: tasks.map(userOf) },
        ...tasks.flatMap((task) => [
          { ...image, id: task.id, tags: [task.spec.container.image], usedBy: [userOf(task)] },
          { ...image, id: `old${task.id}`, tags: [`${task.spec.container.image}-old`], usedBy: [] },
        ]),
      ],
      volumes: tasks.flatMap((task) => [
        {
          ...volume,
          name: task.spec.container.mounts![0]!.source,
          isAnonymous: false,
          usedBy: [userOf(task)],
        },
        { ...volume, name: `${task.serviceName}_unused`, isAnonymous: false, usedBy: [] },
        { ...volume, name: `anonymous${task.id}`, isAnonymous: true, usedBy: [userOf(task)] },
      ]),
      builds: tasks.map(({ id, serviceName }) => ({
        ...{
          id,
          kind: 'build',
          state: 'complete',
          requestedBy: 'root',
          stack: serviceName.replace(/_web$/, ''),
        },
        ...{ tags: [serviceName], startedAtMs: 1, images: [] },
      })),
      diskUsage: {
        containers: [],
        buildCache: { count: 0, sizeBytes: 0, reclaimableBytes: 0 },
        retainedLogs: tasks.map(({ id, serviceName }) => ({
          taskId: `${id}x`,
          service: serviceName,
          sizeBytes: 1,
        })),
      },
    };
  }
}
