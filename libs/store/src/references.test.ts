import type { Service } from '@skep/model';
import { describe, expect, test } from 'vitest';

import { Store } from './store.ts';
import { StoreDriver } from './testing/driver.ts';
import { aNode, aService } from './testing/objects.ts';
import type { NewObject, WriteTx } from './tx.ts';

const FILE = { name: 'f', uid: '0', gid: '0', mode: 0o444 };

function aReferencingService(changes: Partial<Service> = {}): NewObject<Service> {
  const service = aService('s1', changes);
  const task = {
    networks: [{ target: 'n1' }, { target: 'host' }],
    container: {
      image: 'sample',
      secrets: [{ secretId: 'k1', secretName: 'k', file: FILE }],
      configs: [{ configId: 'c1', configName: 'c', file: FILE }],
    },
  };
  return { ...service, spec: { ...service.spec, task } };
}

function setUp(): StoreDriver {
  const driver = new StoreDriver(new Store(), new Store());
  driver.run((tx) => {
    tx.create('network', { id: 'n1', spec: { name: 'n' } });
    tx.create('secret', { id: 'k1', spec: { name: 'k' }, data: new Uint8Array([1]) });
    tx.create('config', { id: 'c1', spec: { name: 'c' }, data: new Uint8Array([1]) });
  });
  return driver;
}

const removals: [string, (tx: WriteTx) => unknown, string][] = [
  ['network', (tx) => tx.remove('network', 'n1'), 'n1'],
  ['network in use', (tx) => tx.patch('network', 'n1', { pendingDelete: true }), 'n1'],
  ['secret', (tx) => tx.remove('secret', 'k1'), 'k1'],
  ['config', (tx) => tx.remove('config', 'c1'), 'c1'],
];

describe('concurrently planned changes', () => {
  test.each(removals)('rejects a service whose %s was removed first', (_name, remove, id) => {
    const driver = setUp();
    const create = driver.plan((tx) => tx.create('service', aReferencingService()));
    driver.run(remove);
    expect(driver.commit(create).error).toMatchObject({
      code: 'version_conflict',
      message: expect.stringContaining(`${id} of service name-s1 was removed`) as unknown,
    });
  });

  test.each(removals)('rejects the removal of a %s that a new service references', (_name, remove, id) => {
    const driver = setUp();
    const removal = driver.plan(remove);
    driver.run((tx) => tx.create('service', aReferencingService()));
    expect(driver.commit(removal).error).toMatchObject({
      code: 'version_conflict',
      message: expect.stringContaining(`${id} is now in use by service name-s1`) as unknown,
    });
  });
});

test('allows removing a service and its network in one entry', () => {
  const driver = setUp();
  driver.run((tx) => tx.create('service', aReferencingService()));
  const removal = driver.plan((tx) => {
    tx.patch('service', 's1', { pendingDelete: true });
    tx.remove('network', 'n1');
  });
  expect(driver.commit(removal).error).toBeUndefined();
});

test('allows a rollback to a spec whose network was removed', () => {
  const driver = setUp();
  const { spec: plainSpec } = aService('s1');
  driver.run((tx) => tx.create('service', { ...aService('s1'), previousSpec: aReferencingService().spec }));
  driver.run((tx) => tx.remove('network', 'n1'));
  const rollback = driver.plan((tx) =>
    tx.patch('service', 's1', { spec: aReferencingService().spec, previousSpec: plainSpec }),
  );
  expect(driver.commit(rollback).error).toBeUndefined();
});

describe('an attachment planned concurrently with a removal', () => {
  const attach = (tx: WriteTx): unknown => {
    const networks = [{ networkId: 'n1', addresses: ['10.0.1.5/24'] }];
    return tx.create('attachment', {
      id: 'a1',
      nodeId: 'h1',
      containerId: 'c',
      name: 'box',
      isRunning: true,
      networks,
    });
  };
  const removed: [string, (tx: WriteTx) => unknown][] = [
    ['network n1', (tx) => tx.remove('network', 'n1')],
    ['node h1', (tx) => tx.remove('node', 'h1')],
  ];

  test.each(removed)('rejects whichever commits second: %s', (title, remove) => {
    for (const isRemovalFirst of [true, false]) {
      const driver = setUp();
      driver.run((tx) => tx.create('node', aNode('h1')));
      const [first, second] = isRemovalFirst ? [remove, attach] : [attach, remove];
      const late = driver.plan(second);
      driver.run(first);
      expect(driver.commit(late).error).toMatchObject({
        code: 'version_conflict',
        message: isRemovalFirst
          ? `${title} of container box was removed`
          : `${title} is now in use by container box`,
      });
    }
  });
});
