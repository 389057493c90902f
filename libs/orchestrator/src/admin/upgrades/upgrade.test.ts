import {
  MANAGER_LEVEL,
  MANAGER_LEVEL_MIN,
  PREVIOUS_RELEASE,
  UPGRADE_LABEL,
  type Node,
  type Task,
  type Upgrade,
  type UpgradePackage,
  type UpgradeReport,
} from '@skep/model';
import { beforeEach, describe, expect, test } from 'vitest';

import { TestStore } from '../../testing/test-store.ts';
import { advanceUpgrade, orderFor } from './advance.ts';
import { observeCluster } from './observe-cluster.ts';
import {
  beginUpgrade,
  cancelUpgrade,
  planClusterUpgrade,
  replaceUpgrade,
  resumeUpgrade,
  latestUpgrade,
  type UpgradeInput,
} from './upgrade.ts';

const OLD = '1.1.0';
const NEW = '1.2.0-rc.1';
const DEB: UpgradePackage = {
  digest: 'a'.repeat(64),
  sizeBytes: 1,
  kind: 'deb',
  architecture: 'amd64',
  version: '1.2.0~rc.1',
};
const INPUT: UpgradeInput = {
  packages: [DEB],
  parallel: 1,
  monitorMs: 5_000,
  timeoutMs: 60_000,
  skipMissing: false,
};

/** A cluster of fake hosts that follow their instructions, with fault injection. */
class FakeHosts extends TestStore {
  readonly reports = new Map<string, UpgradeReport & { readonly atMs: number }>();
  readonly behind = new Set<string>();
  /** Injected faults by node ID. */
  readonly faults = new Map<string, 'fetch' | 'silent' | 'install' | 'old' | 'hangs'>();
  /** Installations in start order, as `id#attempt`. */
  readonly installed: string[] = [];
  /** The last installation of each host, which survives a failover. */
  readonly installations = new Map<string, UpgradeReport['installation']>();
  packagesAt = '';

  add(id: string, manager?: 'leader' | 'follower', changes: Partial<Node> = {}): void {
    this.addNode(id, { role: manager === undefined ? 'worker' : 'manager' });
    this.version(id, OLD);
    const status = {
      raftId: 1,
      addr: '',
      reachability: 'reachable',
      isLeader: manager === 'leader',
    } as const;
    this.run((tx) =>
      tx.patch('node', id, { ...(manager === undefined ? {} : { manager: status }), ...changes }),
    );
    if (manager === 'leader') {
      this.packagesAt = id;
    }
  }

  version(id: string, version: string, labels = { [UPGRADE_LABEL]: 'deb' } as Record<string, string>): void {
    const { description } = this.view.get('node', id)!;
    this.run((tx) => tx.patch('node', id, { description: { ...description!, engine: { version, labels } } }));
  }

  down(id: string, isDown = true): void {
    this.run((tx) => tx.patch('node', id, { status: { addr: '', state: isDown ? 'down' : 'ready' } }));
  }

  /** Simulates a failover. The new leader has no reports and no packages. */
  elect(id: string): void {
    for (const { id: each, manager } of this.view.list('node')) {
      if (manager !== undefined) {
        this.run((tx) => tx.patch('node', each, { manager: { ...manager, isLeader: each === id } }));
      }
    }
    this.reports.clear();
  }

  get leader(): string {
    return this.view.list('node').find(({ manager }) => manager?.isLeader === true)!.id;
  }

  get upgrade(): Upgrade {
    return latestUpgrade(this.view)!;
  }

  begin(changes: Partial<UpgradeInput> = {}): Upgrade {
    return this.run((tx) => beginUpgrade(tx, { ...INPUT, ...changes }, this));
  }

  /** Runs one reconcile pass, lets the hosts act on their instructions, and advances the clock by a second. */
  tick(): Upgrade {
    const before = this.upgrade;
    const observed = observeCluster(this.view, {
      nowMs: this.nowMs,
      reportOf: (id) => this.reports.get(id),
      holds: () => this.packagesAt === this.leader,
      isBehind: (id) => this.behind.has(id),
    });
    const next = advanceUpgrade(before, observed, this.nowMs);
    if (next !== before) {
      this.run((tx) => replaceUpgrade(tx, next, this));
    }
    for (const { id } of this.view.list('node')) {
      this.#runAgent(id);
    }
    this.nowMs += 1_000;
    return this.upgrade;
  }

  #runAgent(id: string): void {
    const order = orderFor(this.upgrade, id);
    const fault = this.faults.get(id);
    const sendReport = (report: Partial<UpgradeReport>): void => {
      const last = this.installations.get(id);
      const installation = last !== undefined && fault === 'hangs' ? { ...last, isRunning: true } : last;
      this.reports.set(id, { holds: [DEB.digest], installation, ...report, atMs: this.nowMs });
    };
    if (order.do === 'wait' && fault !== 'silent') {
      sendReport({});
    }
    if (order.do === 'fetch' && fault !== 'silent') {
      sendReport(fault === 'fetch' ? { holds: [], problem: { digest: DEB.digest, message: 'no room' } } : {});
    }
    if (order.do === 'install') {
      const { run, attempt } = order;
      const key = `${id}#${String(attempt)}`;
      if (!this.installed.includes(key)) {
        this.installed.push(key);
        if (this.view.get('node', id)!.manager?.isLeader === true) {
          const other = this.view.list('node').find(({ manager }) => manager?.isLeader === false);
          this.elect(other?.id ?? id);
        }
        if (fault === undefined) {
          this.version(id, NEW);
        }
      }
      const exitCode = fault === 'install' ? 100 : fault === 'hangs' ? undefined : 0;
      this.installations.set(id, { run, attempt, exitCode, words: fault === undefined ? '' : 'dpkg: no' });
      sendReport({});
    }
  }

  /** Ticks until the upgrade is no longer running. */
  finish(): Upgrade {
    for (let index = 0; index < 500 && this.upgrade.state === 'running'; index += 1) {
      this.tick();
    }
    return this.upgrade;
  }

  get failure(): string {
    const { nodes } = this.upgrade;
    return nodes
      .flatMap(({ nodeId, failure }) => (failure === undefined ? [] : `${nodeId}: ${failure}`))
      .join();
  }
}

let hosts: FakeHosts;

beforeEach(() => {
  hosts = new FakeHosts();
  hosts.add('m1', 'leader');
  hosts.add('m2', 'follower');
  hosts.add('m3', 'follower');
  hosts.add('w1');
  hosts.add('w2');
});

const order = (): string[] => hosts.installed.map((key) => key.replace(/#1$/, ''));

describe('an upgrade', () => {
  test('upgrades workers, then followers, then the leader, one at a time', () => {
    hosts.begin();
    let concurrentMax = 0;
    while (hosts.upgrade.state === 'running') {
      const { nodes } = hosts.tick();
      concurrentMax = Math.max(
        concurrentMax,
        nodes.filter(({ step }) => step === 'installing' || step === 'watching').length,
      );
    }
    expect(hosts.upgrade).toMatchObject({ state: 'done' });
    expect(order()).toEqual(['w1', 'w2', 'm2', 'm3', 'm1']);
    expect(concurrentMax).toBe(1);
  });

  test('installs nothing until every node has its package', () => {
    hosts.faults.set('m3', 'fetch');
    hosts.begin();
    expect(hosts.finish().state).toBe('paused');
    expect([hosts.failure, hosts.installed]).toEqual(['m3: no room', []]);
    hosts.faults.clear();
    hosts.run((tx) => resumeUpgrade(tx, hosts));
    expect(hosts.finish().state).toBe('done');
  });

  test('upgrades workers in parallel on request, but managers always alone', () => {
    hosts.add('w3');
    hosts.begin({ parallel: 2 });
    const together = new Set<string>();
    while (hosts.upgrade.state === 'running') {
      const busy = hosts.tick().nodes.filter(({ step }) => step === 'installing' || step === 'watching');
      together.add(busy.map(({ nodeId }) => nodeId).join());
    }
    expect([...together].filter((ids) => ids.includes(','))).toContain('w1,w2');
    expect([...together].filter((ids) => ids.includes(',') && ids.includes('m'))).toEqual([]);
  });

  test('survives failovers and installs on each node once', () => {
    hosts.begin();
    while (hosts.installed.length < 3) {
      hosts.tick();
    }
    hosts.elect('m3');
    expect(hosts.finish().state).toBe('done');
    expect(order()).toEqual(['w1', 'w2', 'm2', 'm1', 'm3']);
  });

  test('waits until a new leader has the packages', () => {
    hosts.begin();
    hosts.elect('m2');
    for (let seconds = 0; seconds < 10; seconds += 1) {
      expect(hosts.tick().state).toBe('running');
    }
    hosts.packagesAt = 'm2';
    expect(hosts.finish().state).toBe('done');
  });

  test('pauses if the new leader never gets the packages', () => {
    hosts.begin();
    hosts.elect('m2');
    expect(hosts.finish().state).toBe('paused');
    expect(hosts.failure).toContain('no manager has the package for this node');
    expect(hosts.installed).toEqual([]);
    hosts.elect('m1');
    hosts.begin();
    expect(hosts.finish().state).toBe('done');
  });

  test('completes with a single manager', () => {
    hosts = new FakeHosts();
    hosts.add('m1', 'leader');
    hosts.begin();
    expect(hosts.finish().state).toBe('done');
  });
});

describe('an upgrade pauses at a node', () => {
  test.each([
    ['install', 'w1: the installer exited with code 100: dpkg: no'],
    ['old', 'w1: the node runs 1.1.0 instead of 1.2.0~rc.1; installer output: dpkg: no'],
    ['hangs', 'w1: the installation timed out; installer output: dpkg: no'],
  ] as const)('whose installation fails (%s), and does not touch the others', (fault, failure) => {
    hosts.faults.set('w1', fault);
    hosts.begin();
    expect(hosts.finish().state).toBe('paused');
    expect([hosts.failure, hosts.installed]).toEqual([failure, ['w1#1']]);
    hosts.faults.clear();
    hosts.run((tx) => resumeUpgrade(tx, hosts));
    expect(hosts.finish().state).toBe('done');
    expect(hosts.installed).toContain('w1#2');
  });

  test('and resumes without reinstalling after a manual fix', () => {
    hosts.faults.set('w1', 'install');
    hosts.begin();
    hosts.finish();
    hosts.version('w1', NEW);
    hosts.run((tx) => resumeUpgrade(tx, hosts));
    expect(hosts.finish().state).toBe('done');
    expect(hosts.installed).not.toContain('w1#2');
  });

  test('and resumes with that manager, whose installer may still run, even if it has become the leader', () => {
    hosts.faults.set('m2', 'hangs');
    hosts.begin();
    hosts.finish();
    hosts.elect('m2');
    hosts.run((tx) => resumeUpgrade(tx, hosts));
    hosts.tick();
    expect(order()).toEqual(['w1', 'w2', 'm2', 'm2#2']);
  });

  test('that stops reporting', () => {
    hosts.faults.set('w2', 'silent');
    hosts.begin();
    expect(hosts.finish().state).toBe('paused');
    expect(hosts.failure).toMatch(/^w2: the node stopped reporting/);
  });

  test('that stays down after the installation', () => {
    hosts.begin();
    while (hosts.installed.length === 0) {
      hosts.tick();
    }
    hosts.down('w1');
    expect(hosts.finish().state).toBe('paused');
    expect(hosts.failure).toBe('w1: the node has been down since the installation');
  });

  test('that is down when its installation is due', () => {
    hosts.begin();
    while (hosts.installed.length === 0) {
      hosts.tick();
    }
    hosts.down('w2');
    expect(hosts.finish().state).toBe('paused');
    expect([hosts.failure, hosts.installed]).toEqual(['w2: the node is down', ['w1#1']]);
  });

  test('whose manager does not catch up', () => {
    hosts.begin();
    while (!hosts.installed.includes('m2#1')) {
      hosts.tick();
    }
    hosts.behind.add('m2');
    expect(hosts.finish().state).toBe('paused');
    expect(hosts.failure).toBe('m2: the manager on this node is unreachable');
  });

  test('that times out waiting for another manager', () => {
    hosts.begin();
    hosts.behind.add('m3');
    expect(hosts.finish().state).toBe('paused');
    expect(hosts.failure).toBe('m2: waiting for manager host-m3, which is unreachable');
    expect(order()).toEqual(['w1', 'w2']);
  });

  test('whose running task fails, but not one that is shut down', () => {
    const task = (id: string, slot: number): Task =>
      hosts.run((tx) =>
        tx.create('task', {
          id,
          serviceId: 's1',
          serviceName: 'web',
          slot,
          nodeId: 'w1',
          spec: { container: { image: 'sample' } },
          specVersion: 1,
          status: { state: 'running', atMs: 0, message: '' },
          startedAtMs: 0,
          desiredState: 'running',
          networks: [],
        }),
      );
    task('t1', 1);
    task('t2', 2);
    hosts.nowMs += 60_000;
    hosts.begin({ monitorMs: 10_000 });
    while (hosts.installed.length === 0) {
      hosts.tick();
    }
    hosts.run((tx) => tx.setTaskStatus('t2', { state: 'shutdown', atMs: 0, message: '' }));
    hosts.tick();
    hosts.tick();
    expect(hosts.upgrade.state).toBe('running');
    hosts.run((tx) => tx.setTaskStatus('t1', { state: 'failed', atMs: 0, message: '', err: 'exit 1' }));
    expect(hosts.finish().state).toBe('paused');
    expect(hosts.failure).toBe('w1: a previously running task has stopped: web.1.t1: exit 1');
    hosts.run((tx) => resumeUpgrade(tx, hosts));
    expect(hosts.finish().state).toBe('done');
  });
});

describe.each(['w2', 'm2'])('an installer on %s that outlives its timeout', (id) => {
  const resume = () => hosts.run((tx) => resumeUpgrade(tx, hosts));
  const rollBack = () => hosts.begin({ packages: [{ ...DEB, version: OLD }] });
  const startOver = () => {
    hosts.run((tx) => cancelUpgrade(tx, hosts));
    hosts.begin();
  };
  let started: string[];

  beforeEach(() => {
    hosts.faults.set(id, 'hangs');
    hosts.begin();
    hosts.finish();
    started = hosts.installed.splice(0);
  });

  test.each([
    ['a resumed upgrade', NEW, resume],
    ['a new upgrade', OLD, startOver],
    ['a new upgrade that the node no longer needs', NEW, startOver],
  ])('blocks %s until it has ended', (_what, version, act) => {
    expect(started.at(-1)).toBe(`${id}#1`);
    hosts.version(id, version);
    act();
    expect(hosts.finish().state).toBe('paused');
    expect(hosts.failure).toMatch(`${id}: an earlier installer is still running`);
    expect(hosts.installed).toEqual([]);
    // The operator kills it, so it never reports an exit code.
    hosts.faults.clear();
    resume();
    expect(hosts.finish().state).toBe('done');
  });

  test('blocks a rollback, which then includes the node', () => {
    rollBack();
    expect(hosts.finish().state).toBe('paused');
    expect(hosts.installed).toEqual([]);
    hosts.faults.clear();
    hosts.version(id, NEW);
    expect(resume().nodes.find(({ nodeId }) => nodeId === id)).toMatchObject({ step: 'waiting' });
  });

  test('blocks a new leader that has no report of it', () => {
    hosts.version(id, NEW);
    hosts.faults.set(id, 'silent');
    hosts.elect('m3');
    resume();
    expect(hosts.finish().state).toBe('paused');
    expect(hosts.failure).toBe(`${id}: the node has not reported whether its installer has ended`);
    expect(hosts.installed).toEqual([]);
  });
});

test('a worker that was promoted during a pause is retried before the other workers', () => {
  hosts.faults.set('w1', 'hangs');
  hosts.begin();
  hosts.finish();
  hosts.run((tx) => tx.patch('node', 'w1', { manager: tx.get('node', 'm2')!.manager }));
  hosts.run((tx) => resumeUpgrade(tx, hosts));
  hosts.tick();
  expect(hosts.installed).toEqual(['w1#1', 'w1#2']);
});

describe('upgrade preconditions', () => {
  const beginError = (changes: Partial<UpgradeInput> = {}): string =>
    hosts.errorOf((tx) => beginUpgrade(tx, { ...INPUT, ...changes }, hosts));

  test('lists the nodes that cannot be upgraded, and skips them only on request', () => {
    hosts.down('w2');
    hosts.add('w3');
    hosts.version('w3', OLD, {});
    hosts.add('w4');
    hosts.version('w4', OLD, { [UPGRADE_LABEL]: 'tar' });
    expect(beginError()).toMatch(
      /host-w2: the node is down\nhost-w3: .*not installed from.*\nhost-w4: requires a tarball for amd64$/s,
    );
    expect(hosts.begin({ skipMissing: true }).leftOut.map(({ nodeId }) => nodeId)).toEqual([
      'w2',
      'w3',
      'w4',
    ]);
    expect(hosts.finish().state).toBe('done');
    expect(order()).toEqual(['w1', 'm2', 'm3', 'm1']);
  });

  const blockersOf = (version: string) => planClusterUpgrade(hosts.view, [{ ...DEB, version }]).blockers;
  const setLevel = (id: string, level: number) =>
    hosts.run((tx) => tx.patch('node', id, { manager: { ...tx.get('node', id)!.manager!, level } }));

  test('rejects a version before the previous release', () => {
    expect(blockersOf('0.3.9')).toEqual([
      expect.stringContaining('cannot run in one cluster with versions before'),
    ]);
  });

  test('allows the previous release on managers only until the last one is upgraded', () => {
    ['m1', 'm2'].forEach((id) => setLevel(id, MANAGER_LEVEL));
    setLevel('m3', MANAGER_LEVEL_MIN);
    expect(blockersOf(PREVIOUS_RELEASE)).toEqual([]);
    setLevel('m3', MANAGER_LEVEL);
    expect(blockersOf(PREVIOUS_RELEASE)).toEqual([expect.stringContaining('restore the copy')]);
  });

  test('accepts any package kind for a host with a custom install command', () => {
    hosts.version('w1', OLD, { [UPGRADE_LABEL]: 'command' });
    expect(planClusterUpgrade(hosts.view, [DEB]).missing).toEqual([]);
  });

  test('rejects an upgrade while a manager is unreachable, even a skipped one, or if no version would change', () => {
    const { manager } = hosts.view.get('node', 'm2')!;
    hosts.run((tx) => tx.patch('node', 'm2', { manager: { ...manager!, reachability: 'unreachable' } }));
    hosts.down('m2');
    expect(beginError({ skipMissing: true })).toMatch('manager host-m2 is unreachable');
    expect(beginError({ packages: [{ ...DEB, version: OLD }], skipMissing: true })).toMatch(
      'no node would change',
    );
  });

  test('allows one upgrade at a time, stops on cancel, and rolls back with a new upgrade', () => {
    hosts.begin();
    while (hosts.installed.length < 2) {
      hosts.tick();
    }
    expect(beginError()).toMatch('an upgrade is already in progress');
    expect(hosts.run((tx) => cancelUpgrade(tx, hosts)).state).toBe('cancelled');
    expect(orderFor(hosts.upgrade, 'm1')).toEqual({ do: 'end' });
    hosts.tick();
    expect(hosts.installed).toHaveLength(2);
    expect(hosts.errorOf((tx) => cancelUpgrade(tx, hosts))).toMatch('no upgrade in progress to cancel');
    expect(hosts.errorOf((tx) => resumeUpgrade(tx, hosts))).toMatch('no stopped upgrade to resume');
    const back = hosts.begin({ packages: [{ ...DEB, version: OLD }] });
    expect(back.nodes.map(({ nodeId }) => nodeId)).toEqual(['w1', 'w2']);
  });
});
