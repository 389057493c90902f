import { SwarmError } from '@skep/kernel';
import type { Service, ServiceSpec } from '@skep/model';
import { createPayload } from '@skep/orchestrator/features/payloads/payload';
import { storeVaultValue } from '@skep/orchestrator/features/rotation/secret-sources';
import { createService, rollbackService } from '@skep/orchestrator/features/services/service';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { ControllerLoop } from '../../consensus/leadership/controller.ts';
import { MemoryState } from '../../consensus/state/testing/memory-state.ts';
import type { VaultPort } from './vault-reader.ts';
import { VaultSyncController } from './vault-sync-controller.ts';

class Fixture extends MemoryState {
  value = '1';
  readonly read = vi.fn<VaultPort['read']>(() => Promise.resolve({ key: this.value }));
  readonly loop: ControllerLoop<VaultSyncController>;

  constructor() {
    super();
    const ports = { ...this.ports, vault: { read: this.read, authenticate: () => Promise.resolve() } };
    for (const name of ['a', 'b']) {
      const spec = { name, labels: { 'skep.vault': `secret/${name}#key` } };
      this.run((tx) => createPayload(tx, 'secret', { spec, data: Buffer.from('1') }, this));
    }
    this.create('web', { type: 'global' });
    this.loop = new ControllerLoop(ports, (term) => new VaultSyncController(ports, term));
    this.loop.start();
  }

  create(name: string, mode: ServiceSpec['mode']): void {
    const secrets = ['a', 'b'].map((secretName) => ({
      secretId: '',
      secretName,
      file: { name: secretName, uid: '0', gid: '0', mode: 0o444 },
    }));
    this.run((tx) => createService(tx, { name, mode, task: { container: { image: 'app', secrets } } }, this));
  }

  service(name = 'web'): Service {
    return this.view.byName('service', name)!;
  }

  values(name = 'web'): string {
    return this.service(name)
      .spec.task.container.secrets!.map(({ secretId }) =>
        Buffer.from(this.view.get('secret', secretId)!.data).toString(),
      )
      .join();
  }

  finishUpdate(): void {
    this.run((tx) =>
      tx.patch('service', this.service().id, { updateStatus: undefined, lastGood: undefined }),
    );
  }

  async change(value: string): Promise<void> {
    this.value = value;
    await this.passAsync(65_000);
  }
}

let leader: Fixture;
beforeEach(() => {
  leader = new Fixture();
});
afterEach(() => leader.loop.stop());

test('writes nothing for unchanged values, and applies changed ones in one update', async () => {
  const { logIndex } = leader.store;
  await leader.change('1');
  expect([leader.read.mock.calls.length, leader.store.logIndex]).toEqual([4, logIndex]);
  await leader.change('2');
  expect([leader.values(), leader.recordedEvents().length]).toEqual(['2,2', 1]);
});

test('a service waits for its running update, also across a failover', async () => {
  await leader.change('2');
  await leader.change('3');
  expect(leader.values()).toBe('2,2');
  leader.loop.stop();
  leader.finishUpdate();
  leader.loop.start();
  await leader.passAsync(3000);
  expect([leader.values(), leader.view.byName('secret', 'a')?.pendingServiceIds]).toEqual(['3,3', undefined]);
});

test('a service that rolled back gets the next value, but not the same one again', async () => {
  await leader.change('2');
  leader.run((tx) => rollbackService(tx, { service: 'web' }));
  leader.finishUpdate();
  await leader.change('2');
  expect(leader.values()).toBe('1,1');
  await leader.change('3');
  expect(leader.values()).toBe('3,3');
});

test('a job does not run again, and unused versions are removed', async () => {
  leader.create('migrate', { type: 'global-job' });
  for (const value of '23456789') {
    await leader.change(value);
    leader.finishUpdate();
  }
  expect([leader.values('migrate'), leader.values()]).toEqual(['1,1', '9,9']);
  expect(leader.view.list('secret').length).toBeLessThanOrEqual(2 * 5);
});

test('an outage costs one request per check, and is reported until it ends', async () => {
  leader.read.mockRejectedValueOnce(new SwarmError('unavailable', 'sealed'));
  await leader.passAsync(1000);
  const check = () => leader.loop.current?.checkOf(leader.view.byName('secret', 'b')!);
  expect([leader.read.mock.calls.length, check()?.error?.message]).toEqual([1, 'sealed']);
  await leader.change('1');
  expect(check()).toMatchObject({ error: undefined });
});

test('a new leader updates no service with a part of the values that changed together', async () => {
  leader.loop.stop();
  leader.value = '2';
  leader.run((tx) => storeVaultValue(tx, tx.byName('secret', 'a')!, Buffer.from('2'), leader));
  leader.read.mockRejectedValueOnce(new SwarmError('unavailable', 'sealed'));
  leader.loop.start();
  await leader.passAsync(5000);
  expect(leader.values()).toBe('1,1');
  await leader.change('2');
  expect(leader.values()).toBe('2,2');
});

test('an outage does not delay the values of a complete check', async () => {
  await leader.change('2');
  await leader.change('3');
  leader.read.mockRejectedValue(new SwarmError('unavailable', 'sealed'));
  await leader.change('3');
  leader.finishUpdate();
  await leader.passAsync(3000);
  expect(leader.values()).toBe('3,3');
});
