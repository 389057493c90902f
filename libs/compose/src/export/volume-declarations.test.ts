import { expect, test } from 'vitest';

import { parseStack } from '../parse-stack.ts';
import { exportStack } from './export-stack.ts';

function servicesOf(text: string) {
  const result = parseStack({ name: 'shop', text });
  return result.ok ? result.stack.services : [];
}

test.each([
  ['the owned volume', ['data:/a', 'shared:/b', 'data:/c'], ['shop_data', 'data', 'shop_data']],
  ['the external volume', ['shared:/a', 'data:/b', 'shared:/c'], ['data', 'shop_data', 'data']],
])('volumes whose keys would collide stay distinct if %s comes first', (_, volumes, sources) => {
  const services = servicesOf(
    JSON.stringify({
      services: { web: { image: 'a', volumes } },
      volumes: { data: {}, shared: { external: true, name: 'data' } },
    }),
  );
  const [web] = servicesOf(exportStack({ name: 'shop', services, networks: [], secrets: [], configs: [] }));
  expect(web?.task.container.mounts?.map(({ source }) => source)).toEqual(sources);
});
