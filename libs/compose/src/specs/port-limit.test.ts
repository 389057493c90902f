import { expect, test } from 'vitest';

import { parseStack } from '../parse-stack.ts';

test.each([
  ['"10000-11999:10000-11999/udp"', /2000 ports.* at most 1024/],
  ['"10000-11024"', /1025 ports.* at most 1024/],
  ['"10000-10999", "20000-20999"', /2000 items.* at most 1024/],
  ['"10000-11999:80-81"', /same length/],
  ['"10000-11023"', /^$/],
])('the message for the ports %s matches %s', (ports, message) => {
  const result = parseStack({ name: 'shop', text: `services: {web: {image: a, ports: [${ports}]}}` });
  expect(result.ok ? '' : result.diagnostics[0]?.message).toMatch(message);
});
