import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { SwarmError, toErrorRecord } from '@skep/kernel';
import type { WireAttachmentResult, RpcClient, WireContainer } from '@skep/wire';
import { pino } from 'pino';
import { afterEach, beforeEach, expect, test } from 'vitest';

import type { ContainerDetails } from '../../engine/api/container-api.ts';
import type {
  NetworkAttachment,
  NetworkRequest,
  PreparedNetwork,
} from '../../engine/api/network-provider.ts';
import type { NetworkDetails } from '../api/network-api.ts';
import { ClusterAttachments } from './cluster-attachments.ts';

let stateDir = '';
beforeEach(() => {
  stateDir = mkdtempSync(join(tmpdir(), 'skep-attached-'));
});
afterEach(() => {
  rmSync(stateDir, { recursive: true, force: true });
});

/** Fake host, managers and network provider around a ClusterAttachments. */
class Fixture {
  readonly containers = new Map<string, readonly NetworkAttachment[]>();
  readonly reports: (readonly WireContainer[])[] = [];
  readonly created: string[] = [];
  networks: Pick<NetworkDetails, 'id' | 'name' | 'scope'>[] = [
    { id: 'bridge-id', name: 'bridge', scope: 'local' },
  ];
  areManagersReachable = true;
  readonly timers: (() => void)[] = [];
  readonly #onEvent: ((event: never) => void)[] = [];
  attachments = this.open();

  /** Simulates a start of swarmd. */
  open(): ClusterAttachments {
    const record = (
      containerId: string,
      attachments: readonly NetworkAttachment[],
    ): Promise<PreparedNetwork> => {
      this.created.push(`${containerId} ${attachments.map((one) => one.ipv4Address ?? 'any').join(' ')}`);
      return Promise.resolve({} as PreparedNetwork);
    };
    const attachments = new ClusterAttachments({
      provider: {
        prepare: ({ containerId, attachments: requested }) => record(containerId, requested),
        connect: (containerId, attachment) => record(containerId, [attachment]),
        disconnect: (containerId) => record(containerId, []),
        release: () => Promise.resolve(),
        adopt: () => Promise.resolve(),
      },
      networks: { listNetworks: () => this.networks as NetworkDetails[] },
      stateDir,
      timers: {
        after: (_delayMs, run) => {
          this.timers.push(run);
          return () => undefined;
        },
      },
      log: pino({ level: 'silent' }),
    });
    const inspect = (id: string): Promise<ContainerDetails> => {
      const details = {
        id,
        name: `name-${id}`,
        state: { status: 'exited' },
        effective: { hostname: id },
        networkMode: 'bridge',
        attachments: this.containers.get(id),
      };
      return Promise.resolve(details as unknown as ContainerDetails);
    };
    attachments.serve({
      containers: {
        inspect,
        list: () => Promise.all([...this.containers.keys()].map((id) => inspect(id))),
      },
      events: {
        subscribe: (listener) => {
          this.#onEvent.push(listener);
          return () => undefined;
        },
      },
    });
    const call = async (name: string, { containers }: { containers: WireContainer[] }): Promise<object> => {
      if (name !== 'setAttachments') {
        throw new SwarmError('unavailable', 'no leader');
      }
      return { places: await this.#respond(containers) };
    };
    attachments.joined({ call } as unknown as RpcClient, () => 'n1');
    return attachments;
  }

  start(containerId: string, ...networks: string[]): Promise<PreparedNetwork> {
    const attachments = networks.map((network) => ({ network }));
    this.containers.set(containerId, attachments);
    return this.attachments.prepare({ containerId, attachments, labels: {} } as unknown as NetworkRequest);
  }

  remove(containerId: string): void {
    this.containers.delete(containerId);
    this.#onEvent.forEach((listener) => {
      listener({ kind: 'container', action: 'destroy' } as never);
    });
  }

  /** Fires all pending timers and returns the container IDs of the last report. */
  async lastReport(): Promise<readonly string[] | undefined> {
    for (let round = 0; round < 20; round += 1) {
      this.timers.splice(0).forEach((run) => {
        run();
      });
      await new Promise((resolve) => setImmediate(resolve));
    }
    return this.reports.at(-1)?.map(({ containerId }) => containerId);
  }

  #respond(list: readonly WireContainer[]): Promise<WireAttachmentResult[]> {
    if (!this.areManagersReachable) {
      return Promise.reject(new SwarmError('unavailable', 'no leader'));
    }
    this.reports.push(list);
    this.networks = [...this.networks.slice(0, 1), { id: 'net1', name: 'front', scope: 'swarm' }];
    return Promise.resolve(
      list.flatMap(({ containerId, networks }) =>
        networks.map(({ network, address }): WireAttachmentResult => {
          const given = {
            networkId: 'net1',
            networkName: 'front',
            address: `${address ?? `10.0.1.${containerId}`}/24`,
          };
          const { fields: _none, ...error } = toErrorRecord(
            new SwarmError('permission_denied', `network ${network} not manually attachable`),
          );
          return network === 'closed' ? { containerId, network, error } : { containerId, network, given };
        }),
      ),
    );
  }
}

test('requests an address once, and never for local networks', async () => {
  const fixture = new Fixture();
  await fixture.start('7', 'front', 'bridge');
  await fixture.start('7', 'front', 'bridge');
  await fixture.start('8', 'bridge');
  expect(fixture.created).toEqual(['7 10.0.1.7 any', '7 10.0.1.7 any', '8 any']);
  expect(fixture.reports).toHaveLength(1);
});

test('without managers, restarts attached containers even after a daemon restart and rejects new ones', async () => {
  const fixture = new Fixture();
  await fixture.start('7', 'front');
  fixture.areManagersReachable = false;
  fixture.attachments = fixture.open();
  await fixture.start('7', 'front');
  expect(fixture.created.at(-1)).toBe('7 10.0.1.7');
  await expect(fixture.start('8', 'front')).rejects.toThrow(
    'Could not attach to network front: no manager is reachable to allocate an address',
  );
});

test('keeps the lease of a new connection before the engine has recorded it', async () => {
  const fixture = new Fixture();
  await fixture.start('7', 'bridge');
  await fixture.attachments.connect('7', { network: 'front' });
  // Another report is triggered in between.
  fixture.attachments.forceReport();
  fixture.timers.pop()?.();
  await expect.poll(() => fixture.reports.length).toBe(2);
  fixture.containers.set('7', [{ network: 'bridge' }, { network: 'front' }]);
  expect(await fixture.lastReport()).toEqual(['7']);
  expect(fixture.reports.every((list) => list.length === 1)).toBe(true);
  fixture.containers.set('7', [{ network: 'bridge' }]);
  await fixture.attachments.disconnect('7', 'front');
  expect(await fixture.lastReport()).toEqual([]);
});

test('reports a container as running from its start until it stops', async () => {
  const fixture = new Fixture();
  await fixture.start('7', 'front');
  fixture.attachments.forceReport();
  await fixture.lastReport();
  fixture.attachments.running('7', false, 0);
  await fixture.lastReport();
  expect(fixture.reports.map(([container]) => container?.isRunning)).toEqual([true, true, false]);
});

test("returns Docker's error message for a network that is not attachable", async () => {
  await expect(new Fixture().start('7', 'closed')).rejects.toThrow(
    'Could not attach to network closed: rpc error: code = PermissionDenied desc = network closed not manually attachable',
  );
});

test('retries the report of a removed container until the managers are back', async () => {
  const fixture = new Fixture();
  await fixture.start('7', 'front');
  await fixture.start('8', 'front');
  fixture.areManagersReachable = false;
  fixture.remove('7');
  expect(await fixture.lastReport()).toEqual(['7', '8']);
  fixture.areManagersReachable = true;
  expect(await fixture.lastReport()).toEqual(['8']);
});

test('reports the current containers after a restart', async () => {
  const fixture = new Fixture();
  expect(await fixture.lastReport()).toBeUndefined();
  await fixture.start('7', 'front');
  fixture.containers.clear();
  fixture.attachments = fixture.open();
  expect(await fixture.lastReport()).toEqual([]);
});
