import { describe, expect, test } from 'vitest';
import { parseProxy, proxiesOf, proxyFor, withoutCredentials } from './proxy.ts';

const REGISTRY = 'https://registry.example.net/v2/';

describe('proxiesOf', () => {
  test.each([
    [{ HTTP_PROXY: 'a', HTTPS_PROXY: 'b', NO_PROXY: 'c' }, {}, { http: 'a', https: 'b', none: 'c' }],
    [{ http_proxy: 'a', https_proxy: 'b', no_proxy: 'c' }, {}, { http: 'a', https: 'b', none: 'c' }],
    [{ HTTPS_PROXY: 'upper', https_proxy: 'lower' }, {}, { http: '', https: 'upper', none: '' }],
    [{ HTTPS_PROXY: '', https_proxy: 'lower' }, {}, { http: '', https: 'lower', none: '' }],
    [{ HTTPS_PROXY: 'b', NO_PROXY: 'c' }, { https: 'given' }, { http: '', https: 'given', none: 'c' }],
    [{ HTTPS_PROXY: 'b' }, { https: '' }, { http: '', https: '', none: '' }],
  ])('%j with the overrides %j', (environment, overrides, expected) => {
    expect(proxiesOf(environment, overrides)).toEqual(expected);
  });
});

describe('parseProxy', () => {
  test.each([
    ['http://proxy:3128', 'http://proxy:3128/'],
    ['proxy:3128', 'http://proxy:3128/'],
    [' proxy.lan ', 'http://proxy.lan/'],
    ['10.0.0.1:3128', 'http://10.0.0.1:3128/'],
    ['https://me:p%40ss@proxy', 'https://me:p%40ss@proxy/'],
    ['me:secret@proxy:3128', 'http://me:secret@proxy:3128/'],
    ['http://[fd00::1]:3128', 'http://[fd00::1]:3128/'],
  ])('%s', (text, href) => {
    const parsed = parseProxy(text);
    expect(parsed.ok && parsed.value.href).toBe(href);
  });

  test.each(['', 'socks5://me:secret@proxy:1080', 'http://', 'http://proxy:port', 'ftp://proxy'])(
    'rejects %j without revealing the password',
    (text) => {
      const parsed = parseProxy(text);
      expect(!parsed.ok && parsed.error.message).toContain('is not a valid HTTP proxy URL; use http://');
      expect(!parsed.ok && parsed.error.message).not.toContain('secret');
    },
  );

  test('withoutCredentials removes the user and password', () => {
    expect(withoutCredentials('http://me:p@ss@proxy:3128')).toBe('http://proxy:3128');
    expect(withoutCredentials('me:secret@proxy')).toBe('proxy');
    expect(withoutCredentials('proxy:3128')).toBe('proxy:3128');
  });
});

describe('proxyFor', () => {
  const proxies = { http: 'plain', https: 'tls' };

  test('selects the proxy by scheme, without falling back to the other', () => {
    expect(proxyFor(new URL(REGISTRY), proxies)).toBe('tls');
    expect(proxyFor(new URL('http://registry.lan:5000/v2/'), proxies)).toBe('plain');
    expect(proxyFor(new URL(REGISTRY), { http: 'plain' })).toBeUndefined();
    expect(proxyFor(new URL(REGISTRY), { https: '' })).toBeUndefined();
  });

  test.each([
    ['*', REGISTRY, true],
    ['registry.example.net', REGISTRY, true],
    ['Registry.Example.NET.', REGISTRY, true],
    ['example.net', REGISTRY, true],
    ['.example.net', REGISTRY, true],
    ['*.example.net', REGISTRY, true],
    ['.example.net', 'https://example.net', false],
    ['*.example.net', 'https://example.net', false],
    ['ample.net', REGISTRY, false],
    ['other.net, example.net', REGISTRY, true],
    ['other.net example.net', REGISTRY, true],
    [' , ', REGISTRY, false],
    ['example.net:443', REGISTRY, true],
    ['example.net:5000', REGISTRY, false],
    ['*:5000', 'http://registry.lan:5000', true],
    ['*:5000', 'http://registry.lan', false],
    ['10.0.0.5', 'https://10.0.0.5:5000', true],
    ['10.0.0.5:5000', 'https://10.0.0.5:5000', true],
    ['10.0.0.5:5001', 'https://10.0.0.5:5000', false],
    ['10.0.0.0/8', 'https://10.0.0.5:5000', true],
    ['10.0.0.0/8', 'https://11.0.0.5', false],
    ['10.0.0.0/8', REGISTRY, false],
    ['0.0.5', 'https://10.0.0.5', false],
    ['fd00::/8', 'https://[fd00::5]:5000', true],
    ['fd00:0::5', 'https://[fd00::5]:5000', true],
    ['[fd00::5]', 'https://[fd00::5]:5000', true],
    ['[fd00::5]:5000', 'https://[fd00::5]:5000', true],
    ['[fd00::5]:443', 'https://[fd00::5]:5000', false],
    ['', 'http://localhost:5000', true],
    ['', 'http://127.1.2.3:5000', true],
    ['', 'http://[::1]:5000', true],
  ])('NO_PROXY=%j, %s: bypassed is %s', (none, url, isDirect) => {
    expect(proxyFor(new URL(url), { ...proxies, none }) === undefined).toBe(isDirect);
  });
});
