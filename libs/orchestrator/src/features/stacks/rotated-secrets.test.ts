import { STACK_LABEL } from '@skep/model';
import { expect, test } from 'vitest';

import { TestStore, aSpec } from '../../testing/test-store.ts';
import { rotatePayload } from '../rotation/rotate-payload.ts';
import type { StackChange } from './stack-service.ts';
import { deployStack, type DeployStackInput } from './stack.ts';

const labels = { [STACK_LABEL]: 'shop' };
const spec = { name: 'shop_pw', labels };
const file = { name: 'pw', uid: '0', gid: '0', mode: 0o444 };

/** A stack whose file has the value 1, which a user has rotated to 2. */
class Shop extends TestStore {
  constructor() {
    super();
    this.deploy(1);
    this.rotate(2);
  }

  deploy(value: number, changes: Partial<DeployStackInput> = {}): StackChange | undefined {
    const container = { image: 'db', secrets: [{ secretId: '', secretName: spec.name, file }] };
    const input = {
      name: 'shop',
      networks: [],
      configs: [],
      secrets: [{ spec, data: Uint8Array.of(value) }],
      services: [aSpec('shop_db', { labels, task: { container } })],
      deployedBy: 'ann',
      ...changes,
    };
    return this.run((tx) => deployStack(tx, input, this)).changes.find(({ kind }) => kind === 'secret');
  }

  rotate(value: number): void {
    const input = { ref: spec.name, data: Uint8Array.of(value), services: ['shop_db'] };
    this.run((tx) => rotatePayload(tx, 'secret', input, this));
  }

  /** Returns the value that the service uses. */
  value(): number | undefined {
    const [used] = this.view.byName('service', 'shop_db')?.spec.task.container.secrets ?? [];
    return this.view.get('secret', used?.secretId ?? '')?.data[0];
  }
}

test('a deploy of the unchanged file keeps a rotated secret, also after further rotations', () => {
  const shop = new Shop();
  expect(shop.deploy(1)).toMatchObject({ op: 'none', keepsRotation: true });
  expect(shop.value()).toBe(2);
  shop.rotate(3);
  shop.deploy(1);
  expect(shop.value()).toBe(3);
});

test.each(['shop_pw.1', 'shop_pw.2', 'shop_pw'])(
  'a rollback to a revision with %s keeps the rotation',
  (name) => {
    const shop = new Shop();
    shop.rotate(3);
    const from = shop.view.byName('secret', name)!.id;
    shop.deploy(1, { secrets: [{ spec, from }], toRevision: 1 });
    expect(shop.value()).toBe(3);
    shop.deploy(1);
    expect(shop.value()).toBe(3);
  },
);

test('a reset restores the value of the file', () => {
  const shop = new Shop();
  shop.deploy(1, { isReset: true });
  expect(shop.value()).toBe(1);
});

test.each([2, 3])('once the file has the value %i, it decides again', (value) => {
  const shop = new Shop();
  shop.deploy(value);
  expect(shop.value()).toBe(value);
  shop.deploy(1);
  expect(shop.value()).toBe(1);
});
