import { describe, expect, test } from 'vitest';

import { parseLink } from '../../api/link.ts';
import { linkVariables } from './link-variables.ts';

describe('links between containers', () => {
  test.each([
    ['db', { target: 'db', alias: 'db' }],
    ['/db:database', { target: 'db', alias: 'database' }],
    ['/db:/web/database', { target: 'db', alias: 'database' }],
  ])('%s', (text, link) => {
    expect(parseLink(text)).toEqual(link);
  });

  test.each(['', ':a', 'a:', 'a:b:c'])('rejects "%s"', (text) => {
    expect(() => parseLink(text)).toThrow(/^bad format for links/);
  });
});

test('generates the environment variables of a legacy link', () => {
  const link = { alias: 'my-db', containerName: 'web', address: '172.17.0.2' };
  expect(
    linkVariables({
      ...link,
      exposedPorts: ['80/udp', '80/tcp', '7000/tcp', '7001/tcp', '7002/tcp'],
      env: ['PATH=/bin', 'VERSION=9=x', 'GONE'],
    }).filter((one) => !/_(ADDR|PROTO)=|_700[12]_/.test(one)),
  ).toEqual([
    'MY_DB_PORT=tcp://172.17.0.2:80',
    'MY_DB_PORT_7000_TCP_START=tcp://172.17.0.2:7000',
    'MY_DB_PORT_7000_TCP_PORT_START=7000',
    'MY_DB_PORT_7000_TCP_END=tcp://172.17.0.2:7002',
    'MY_DB_PORT_7000_TCP_PORT_END=7002',
    'MY_DB_PORT_80_TCP=tcp://172.17.0.2:80',
    'MY_DB_PORT_80_TCP_PORT=80',
    'MY_DB_PORT_80_UDP=udp://172.17.0.2:80',
    'MY_DB_PORT_80_UDP_PORT=80',
    'MY_DB_PORT_7000_TCP=tcp://172.17.0.2:7000',
    'MY_DB_PORT_7000_TCP_PORT=7000',
    'MY_DB_NAME=/web/my-db',
    'MY_DB_ENV_VERSION=9=x',
  ]);
  expect(linkVariables({ ...link, exposedPorts: [], env: [] })).toEqual(['MY_DB_NAME=/web/my-db']);
});
