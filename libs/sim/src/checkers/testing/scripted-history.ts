import type { Node, Service, ServiceSpec, Task } from '@skep/model';
import type { ReadTx, StoreEvent } from '@skep/store';

type Observer = (tx: ReadTx, events: readonly StoreEvent[]) => void;

export const RUNNING = { status: { state: 'running', atMs: 0, message: '' } } as const;

/** The two stored forms of a lost task. */
export const LOST_FORMS: readonly Partial<Task>[] = [
  { lostAtMs: 1, desiredState: 'shutdown' },
  { lostAtMs: 1, desiredState: 'running' },
];

/** Feeds a checker the history of the service `app` on three nodes. Unlike a store, it accepts any state. */
export class ScriptedHistory {
  readonly #objects = new Map<string, Map<string, object>>();
  readonly #observer: Observer;

  constructor(spec: Partial<ServiceSpec>, observer: Observer = () => undefined) {
    this.#observer = observer;
    ['n1', 'n2', 'n3'].forEach((id) => this.node(id, 'ready'));
    const defaults = {
      name: 'app',
      mode: { type: 'replicated', replicas: 1 },
      task: { container: { image: 'good:1' } },
    };
    this.put('service', 'app', { spec: { ...defaults, ...spec }, specVersion: 1 });
  }

  get tx(): ReadTx {
    const list = (kind: string): object[] => [...(this.#objects.get(kind)?.values() ?? [])];
    const tasks = list('task') as Task[];
    return {
      list,
      nowMs: 0,
      get: (kind: string, id: string) => this.#objects.get(kind)?.get(id),
      cluster: () => undefined,
      tasksByService: () => tasks,
      tasksByNode: (id: string) => tasks.filter(({ nodeId }) => nodeId === id),
      tasksBySlot: (_id: string, slot: number) => tasks.filter((task) => task.slot === slot),
    } as unknown as ReadTx;
  }

  get #service(): Service {
    return this.tx.get('service', 'app') as Service;
  }

  /** Creates or changes an object, in one entry. */
  put(kind: StoreEvent['kind'], id: string, fields: object): void {
    const objects = this.#objects.get(kind) ?? new Map<string, object>();
    const old = objects.get(id);
    const object = { ...old, id, updatedAtMs: 0, ...fields };
    this.#objects.set(kind, objects.set(id, object));
    this.#observer(this.tx, [
      { kind, op: old === undefined ? 'create' : 'update', id, old, new: object } as StoreEvent,
    ]);
  }

  node(
    id: string,
    state: Node['status']['state'],
    availability: Node['spec']['availability'] = 'active',
  ): void {
    this.put('node', id, { spec: { role: 'worker', availability }, status: { state } });
  }

  /** Starts an update to an image. */
  release(image: string, changes: Partial<ServiceSpec> = {}): void {
    const { spec, specVersion } = this.#service;
    this.put('service', 'app', {
      spec: { ...spec, task: { ...spec.task, container: { image } }, ...changes },
      specVersion: specVersion + 1,
      updateStatus: { state: 'updating' },
    });
  }

  /** Changes a task. A new one has the current spec, and runs in slot 1 on `n1`. */
  task(id: string, fields: Partial<Task> = {}): void {
    const { spec, specVersion } = this.#service;
    const owner = { serviceId: 'app', serviceName: 'app', spec: spec.task, specVersion };
    const defaults = { ...owner, ...RUNNING, slot: 1, nodeId: 'n1', desiredState: 'running' };
    this.put('task', id, { ...(this.tx.get('task', id) ?? defaults), ...fields });
  }

  /** Applies more unrelated entries than a plan can be in flight for. */
  settle(): void {
    for (let i = 0; i < 25; i += 1) {
      this.#observer(this.tx, []);
    }
  }
}
