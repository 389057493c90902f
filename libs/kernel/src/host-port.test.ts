import { describe, expect, test } from 'vitest';

import { formatHostPort, hostOf, parseHostPort, parseListenAddress, withPort } from './host-port.ts';

describe('addresses with and without a port', () => {
  test.each([
    ['10.0.0.1', '10.0.0.1', undefined],
    ['10.0.0.1:99', '10.0.0.1', 99],
    ['m1.example', 'm1.example', undefined],
    ['m1.example:99', 'm1.example', 99],
    ['tcp://10.0.0.1:99', '10.0.0.1', 99],
    ['fd00::a', 'fd00::a', undefined],
    // The last group of an address is not a port.
    ['fd00::a:2377', 'fd00::a:2377', undefined],
    ['::1', '::1', undefined],
    ['fe80::1%eth0', 'fe80::1%eth0', undefined],
    ['::ffff:10.0.0.1', '::ffff:10.0.0.1', undefined],
    ['[fd00::a]', 'fd00::a', undefined],
    ['[fd00::a]:99', 'fd00::a', 99],
  ])('%s', (text, host, port) => {
    const parsed = parseHostPort(text);
    expect(parsed).toEqual({ ok: true, value: port === undefined ? { host } : { host, port } });
    const formatted = formatHostPort(host, port ?? 2377);
    expect(parseHostPort(formatted)).toEqual({ ok: true, value: { host, port: port ?? 2377 } });
  });

  test.each(['', ':99', 'host:', 'host:port', 'host:70000', '[fd00::a', '[host]:1', 'http://host/', 'a b'])(
    'rejects "%s" and lists the valid forms',
    (text) => {
      const parsed = parseHostPort(text);
      expect(parsed.ok ? '' : parsed.error.message).toContain('use HOST, HOST:PORT or [IPV6]:PORT');
    },
  );

  test('hostOf returns the host, and withPort adds a default port', () => {
    const addresses = ['10.0.0.1', '10.0.0.1:99', 'm1', 'fd00::a', '[fd00::a]:99'];
    expect(addresses.map(hostOf)).toEqual(['10.0.0.1', '10.0.0.1', 'm1', 'fd00::a', 'fd00::a']);
    expect(addresses.map((address) => withPort(address, 7))).toEqual([
      '10.0.0.1:7',
      '10.0.0.1:99',
      'm1:7',
      '[fd00::a]:7',
      '[fd00::a]:99',
    ]);
    expect([hostOf('?'), withPort('?', 7)]).toEqual(['?', '?']);
  });
});

describe('listen addresses', () => {
  test('require a port and may omit the host', () => {
    expect(parseListenAddress(':8377')).toEqual({ ok: true, value: { host: '0.0.0.0', port: 8377 } });
    expect(parseListenAddress('[::1]:0')).toEqual({ ok: true, value: { host: '::1', port: 0 } });
  });

  test.each(['10.0.0.1', '::1', ':', ':x', ':70000', ''])('reject "%s"', (text) => {
    const parsed = parseListenAddress(text);
    expect(parsed.ok ? '' : parsed.error.message).toContain('must be HOST:PORT, [IPV6]:PORT or :PORT');
  });
});
