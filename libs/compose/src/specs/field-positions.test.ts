import { expect, test } from 'vitest';

import { parseStack } from '../parse-stack.ts';

test('records the source position of each setting that requires a host permission', () => {
  const text = [
    'services:',
    '  web:',
    '    image: a',
    '    volumes: [data:/data, /srv:/srv]',
    '    cap_add:',
    '      - NET_RAW',
    '      - NET_ADMIN',
    '    pid: host',
    '  agent:',
    '    image: a',
    '    network_mode: host',
    'volumes: {data: {}}',
  ].join('\n');
  const result = parseStack({ name: 'shop', text });
  expect(result.ok && Object.fromEntries(result.stack.hostAccessPositions)).toEqual({
    'shop_web task.container.mounts[1].source': { line: 4, column: 27 },
    'shop_web task.container.capabilityAdd[1]': { line: 7, column: 9 },
    'shop_web task.container.hostAccess.pidMode': { line: 8, column: 10 },
    'shop_agent task.networks[0].target': { line: 11, column: 19 },
  });
});
