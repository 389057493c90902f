import { expect, test } from 'vitest';

import { parseStack } from '../parse-stack.ts';
import { exportStack } from './export-stack.ts';

const parse = (volumes: string) =>
  parseStack({ name: 'shop', text: `services:\n  web:\n    image: a\n    volumes: [${volumes}]` });

test('an image volume reaches the spec and survives an export', () => {
  const result = parse('{type: image, source: "site:1", target: /a, image: {subpath: www}}, /b:/b');
  const services = result.ok ? result.stack.services : [];
  expect(services[0]?.task.container).toMatchObject({
    mounts: [{ target: '/b' }],
    imageMounts: [{ image: 'site:1', target: '/a', subpath: 'www' }],
  });
  const text = exportStack({ name: 'shop', services, networks: [], secrets: [], configs: [] });
  expect(parseStack({ name: 'shop', text })).toMatchObject({ stack: { services } });
});

test.each(['target: /a', 'source: ./a, target: /a', 'source: a'])(
  'an image volume with only %s is rejected',
  (keys) => {
    expect(parse(`{type: image, ${keys}}`).diagnostics).toMatchObject([{ severity: 'error', line: 4 }]);
  },
);
