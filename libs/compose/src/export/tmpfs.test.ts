import { expect, test } from 'vitest';

import { parseStack } from '../parse-stack.ts';
import { exportStack } from './export-stack.ts';

function servicesOf(text: string) {
  const result = parseStack({ name: 'shop', text });
  return result.ok ? result.stack.services : [];
}

test('tmpfs options reach the spec and survive an export', () => {
  const services = servicesOf(
    'services: {web: {image: a, tmpfs: [/a, "/b:ro,exec,uid=7,size=50%,mode=0700"], shm_size: 1m}}',
  );
  expect(services[0]?.task.container.mounts?.[1]).toMatchObject({
    readOnly: true,
    tmpfs: { mode: 0o700, options: ['exec', 'uid=7', 'size=50%'] },
  });
  expect(servicesOf(exportStack({ name: 'shop', services, networks: [], secrets: [], configs: [] }))).toEqual(
    services,
  );
});
