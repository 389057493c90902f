import { describe, expect, test } from 'vitest';

import { isPrivateHost } from '../base/domain-name.ts';
import { domainClaimsOf, type RouteOwner } from '../cluster/route-table.ts';
import { certificateChooser } from '../routes/certificate-choice.ts';
import { parseRoutes, routesOf } from './route-labels.ts';

const withOption = (option: string, value: string) => ({
  'skep.domain': 'a.example.com',
  [`skep.domain.${option}`]: value,
});

describe('parseRoutes', () => {
  test('parses every option, and keeps named routes apart', () => {
    const labels = {
      'skep.domain': ' App.Example.com., example.com/API/v1/\r\n*.example.com',
      'skep.domain.port': '8080',
      'skep.domain.protocol': 'h2c',
      'skep.domain.certificate': 'internal',
      'skep.domain.redirect-from': 'www.example.com',
      'skep.domain.allow-http': 'True',
      'skep.domain.strip-prefix': 'true',
      'skep.domain.sticky': 'true',
      'skep.domain.allow': '192.0.2.7/24, 2001:db8::1',
      'skep.domain.basic-auth': 'users',
      'skep.domain.max-body': '1m',
      'skep.domain.timeout': '1m30s',
      'skep.domain.access-log': 'true',
      'skep.domain-db': 'db.example.org',
      'skep.domain-db.protocol': 'passthrough',
      'skep.domainname': 'not ours',
    };
    expect(routesOf({ labels })).toEqual([
      {
        name: '',
        domains: [
          { host: 'app.example.com', path: '' },
          { host: 'example.com', path: '/api/v1', spelling: '/API/v1' },
          { host: '*.example.com', path: '' },
        ],
        redirectFrom: ['www.example.com'],
        port: 8080,
        protocol: 'h2c',
        certificate: 'internal',
        allowHttp: true,
        stripPrefix: true,
        sticky: true,
        allow: ['192.0.2.0/24', '2001:db8::1/128'],
        basicAuth: 'users',
        maxBodyBytes: 1_048_576,
        timeoutMs: 90_000,
        accessLog: true,
      },
      expect.objectContaining({ name: 'db', port: 443, protocol: 'passthrough', sticky: false }),
    ]);
  });

  test.each([
    [[], 80],
    [[3000], 3000],
    [[3000, 3000], 3000],
    [[3000, 9000], 80],
  ])('with the target ports %j, the default port is %i', (targets, port) => {
    const ports = targets.map(
      (targetPort) => ({ protocol: 'tcp', targetPort, publishMode: 'ingress' }) as const,
    );
    expect(routesOf({ labels: { 'skep.domain': 'a.test' }, endpoint: { ports } })[0]?.port).toBe(port);
  });

  test.each([
    ['', 'list between 1 and 1000 values'],
    ['https://a.example.com', 'remove the scheme'],
    ['a.example.com:8080', 'remove the port'],
    ['192.0.2.1', 'not an IP address'],
    ['2001:db8::1', 'not an IP address'],
    ['bücher.example', 'xn--'],
    ['\u212Aelvin.example', 'xn--'],
    ['a.*.example.com', 'complete first label'],
    ['*', 'complete first label'],
    ['a..example.com', 'letters, digits and hyphens'],
    ['-a.example.com', 'letters, digits and hyphens'],
    [`${'a'.repeat(64)}.example.com`, 'up to 63'],
    ['a.example.com#x', 'letters, digits and hyphens'],
    ['a.example.com/a/../b', 'the path must be'],
    ['a.example.com//a', 'the path must be'],
    ['a.example.com/%[src]', 'the path must be'],
    ['a.example.com/a;b', 'the path must be'],
    ['a.example.com A.example.com/', 'listed twice'],
  ])('rejects the domain %j', (value, problem) => {
    expect(parseRoutes({ labels: { 'skep.domain': value } })).toEqual({
      ok: false,
      label: 'skep.domain',
      problem: expect.stringContaining(problem),
    });
  });

  test.each([
    ['port', '0', 'use a port'],
    ['port', '65536', 'use a port'],
    ['port', '80\nbind :22', 'use a port'],
    ['protocol', 'grpc', 'use "http", "h2c", "https" or "passthrough"'],
    ['sticky', 'ture', 'use "true" or "false"'],
    ['allow', '10.0.0.0/33', 'not an IP address'],
    ['allow', ' ', 'list between'],
    ['max-body', '0', 'a size above 0'],
    ['timeout', '30', 'use a duration'],
    ['timeout', '2d', 'from 1ms to 24h'],
    ['basic-auth', 'ann:hunter2', 'name of a secret'],
    ['stiky', 'true', 'did you mean skep.domain.sticky?'],
    ['constructor', 'true', 'unknown label; see'],
  ])('rejects %s=%j', (option, value, problem) => {
    expect(parseRoutes({ labels: withOption(option, value) })).toEqual({
      ok: false,
      label: `skep.domain.${option}`,
      problem: expect.stringContaining(problem),
    });
  });

  test.each([
    [{ 'skep.domain.port': '80' }, 'skep.domain.port', 'has no domain'],
    [{ 'skep.domain-A': 'a.test' }, 'skep.domain-A', 'a route name'],
    [
      { ...withOption('protocol', 'passthrough'), 'skep.domain.sticky': 'true' },
      'skep.domain.sticky',
      'cannot read',
    ],
    [
      { ...withOption('protocol', 'passthrough'), 'skep.domain': 'a.test/x' },
      'skep.domain',
      'remove the path',
    ],
    [
      { ...withOption('redirect-from', 'b.test'), 'skep.domain': '*.a.test' },
      'skep.domain.redirect-from',
      'wildcard',
    ],
    [withOption('redirect-from', 'a.example.com'), 'skep.domain', 'listed twice'],
  ])('rejects %j', (labels, label, problem) => {
    expect(parseRoutes({ labels })).toEqual({ ok: false, label, problem: expect.stringContaining(problem) });
    expect(routesOf({ labels })).toEqual([]);
  });
});

describe('domainClaimsOf', () => {
  const owner = (id: string, createdAtMs: number, labels: Record<string, string>) => ({
    id,
    createdAtMs,
    routes: routesOf({ labels }),
  });
  const shadowed = (...owners: RouteOwner[]) =>
    domainClaimsOf(owners).flatMap((claim) =>
      claim.shadowedBy === undefined ? [] : [`${claim.owner.id} by ${claim.shadowedBy.owner.id}`],
    );

  test('gives a domain to the older owner', () => {
    const labels = { 'skep.domain': 'a.test/x' };
    expect(shadowed(owner('a', 2, labels), owner('b', 1, labels))).toEqual(['a by b']);
  });

  test('lets paths and wildcards share a host', () => {
    const owners = ['a.test', 'a.test/x', '*.test'].map((domain) =>
      owner(domain, 1, { 'skep.domain': domain }),
    );
    expect(shadowed(...owners)).toEqual([]);
  });

  test('lets no route share the host of a passthrough route', () => {
    const passthrough = { 'skep.domain': 'a.test', 'skep.domain.protocol': 'passthrough' };
    const http = { 'skep.domain': 'a.test/x' };
    expect(shadowed(owner('a', 1, passthrough), owner('b', 2, http))).toEqual(['b by a']);
    expect(shadowed(owner('a', 2, passthrough), owner('b', 1, http))).toEqual(['a by b']);
  });
});

test('certificateChooser prefers uploads, then exact names, then the later expiry', () => {
  const certificate = (id: string, source: 'acme' | 'uploaded', host: string, notAfterMs: number) => ({
    id,
    source,
    bundle: { hosts: [host], notAfterMs },
  });
  const choose = certificateChooser([
    { id: 'pending', source: 'acme' as const },
    certificate('acme', 'acme', 'a.example.com', 9),
    certificate('wildcard', 'uploaded', '*.example.com', 5),
    certificate('new', 'uploaded', 'b.example.com', 2),
    certificate('old', 'uploaded', 'b.example.com', 1),
  ]);
  const hosts = ['a.example.com', 'b.example.com', '*.example.com', 'example.com', 'x.a.example.com'];
  expect(hosts.map((host) => choose(host)?.id)).toEqual([
    'wildcard',
    'new',
    'wildcard',
    undefined,
    undefined,
  ]);
});

test('certificateChooser never returns an expired certificate while a valid one matches', () => {
  const HOUR = 3_600_000;
  const certificates = (
    [
      ['exact upload', 'uploaded', 'a.example.com', 10],
      ['wildcard upload', 'uploaded', '*.example.com', 20],
      ['exact', 'acme', 'a.example.com', 30],
      ['wildcard', 'acme', '*.example.com', 40],
    ] as const
  ).map(([id, source, host, hours]) => ({ id, source, bundle: { hosts: [host], notAfterMs: hours * HOUR } }));
  const servedAt = (hours: number) => certificateChooser(certificates, hours * HOUR)('a.example.com')?.id;
  expect([8, 9, 19, 29, 39, 50].map(servedAt)).toEqual([
    'exact upload',
    'wildcard upload',
    'exact',
    'wildcard',
    'wildcard',
    'wildcard',
  ]);
});

test('isPrivateHost knows the reserved names', () => {
  expect(['app', 'a.localhost', '*.lan', 'a.home.arpa'].every(isPrivateHost)).toBe(true);
  expect(['example.com', 'contest', 'a.contest', '*.a.dev'].map(isPrivateHost)).toEqual([
    false,
    true,
    false,
    false,
  ]);
});
