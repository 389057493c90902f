import type { Page } from '@playwright/test';

import type { CertificateView, DomainView, ProxyView, RouteUsage, UsageHistoryView } from '@skep/contract';

import { aFinding } from '../a-finding.ts';

const DAY_MS = 86_400_000;
export const WRONG_DNS =
  'blog.example.com resolves to 198.51.100.7, which is not a proxy node; point its A record at one of 192.0.2.10, 192.0.2.11';

function certificate(name: string, part: Partial<CertificateView>): CertificateView {
  const meta = { id: name, version: 1, createdAtMs: 1, updatedAtMs: 1 };
  return { ...meta, name, source: 'acme', hosts: [name], state: 'valid', usedBy: [name], ...part };
}

/**
 * Replaces the responses about domains with states that need a real proxy and a real CA: traffic, wrong DNS, an expiring
 * certificate and a failed node.
 */
export async function stubDomains(page: Page, service: { id: string; name: string }): Promise<void> {
  const now = Date.now();
  const route: DomainView['route'] = {
    name: '',
    port: 8080,
    protocol: 'http',
    certificate: 'auto',
    allowHttp: false,
    stripPrefix: false,
    sticky: false,
    allow: [],
    accessLog: false,
  };
  const domain = (host: string, part: Partial<DomainView>): DomainView => {
    const address = { domain: host, host, path: '', url: `https://${host}` };
    return {
      ...address,
      service,
      routeId: service.id,
      route,
      targets: 2,
      problems: [],
      certificateId: 'shop.example.com',
      ...part,
    };
  };
  const domains = [
    domain('blog.example.com', {
      routeId: `${service.id}-blog`,
      route: { ...route, name: 'blog' },
      certificateId: 'blog.example.com',
      problems: [{ code: 'certificate.missing', message: WRONG_DNS }],
    }),
    domain('shop.example.com', {}),
    domain('skep.example.net', {
      service: undefined,
      routeId: 'console',
      targets: 3,
      certificateId: 'wildcard',
    }),
    domain('www.example.com', { redirectTo: 'https://shop.example.com' }),
  ];
  const certificates = [
    certificate('blog.example.com', {
      state: 'failed',
      nextAttemptAtMs: now + 600_000,
      failure: { code: 'certificate.noRecord', params: { nodes: '192.0.2.10' }, message: '', atMs: now },
    }),
    certificate('shop.example.com', {
      issuer: 'Example CA',
      notAfterMs: now + 80 * DAY_MS,
      nextAttemptAtMs: now + 50 * DAY_MS,
    }),
    certificate('wildcard', {
      source: 'uploaded',
      hosts: ['*.example.net', 'example.net'],
      state: 'expiring',
      issuer: 'Example CA',
      notAfterMs: now + 9 * DAY_MS,
    }),
  ];
  const rates = {
    requestsPerSecond: 142.3,
    clientErrorsPerSecond: 0,
    serverErrorsPerSecond: 0.1,
    latencyMs: 18.2,
    latencyP50Ms: 12,
    latencyP95Ms: 64,
    latencyP99Ms: 240,
  };
  const usage: RouteUsage[] = [
    {
      id: service.id,
      domain: 'shop.example.com',
      service,
      usage: { atMs: now, intervalMs: 10_000, ...rates },
    },
    { id: `${service.id}-blog`, domain: 'blog.example.com', service },
  ];
  const proxy: ProxyView = {
    settings: {
      httpPort: 80,
      httpsPort: 443,
      trustedProxies: [],
      nodeLabel: 'edge',
      consoleDomain: 'skep.example.net',
    },
    nodes: [
      { id: 'a', name: 'edge-1', state: 'running' },
      {
        id: 'b',
        name: 'edge-2',
        state: 'failed',
        message: 'port 443 is in use; stop the program that listens on it',
      },
      { id: 'c', name: 'worker-1', state: 'excluded' },
    ],
  };
  const findings = [
    aFinding('certificate', 'blog.example.com', {
      code: 'certificate.missing',
      headline: WRONG_DNS,
      affects: [
        { kind: 'domain', id: 'blog.example.com', name: 'blog.example.com' },
        { kind: 'service', ...service },
      ],
    }),
    aFinding('certificate', 'wildcard', { severity: 'warning', headline: 'It expires in 9 days.' }),
  ];
  const responses = {
    findings: { items: findings, checks: [], isFrozen: false, digest: 'stub', rev: 1 },
    domains: { items: domains, rev: 1 },
    certificates: { items: certificates, rev: 1 },
    'usage/routes': { items: usage, rev: 1 },
    proxy,
  };
  for (const route of usage) {
    await page.route(
      ({ searchParams }) => searchParams.get('route') === route.id,
      (request) => request.fulfill({ json: historyOf(route, now) }),
    );
  }
  for (const [path, json] of Object.entries(responses)) {
    await page.route(
      ({ pathname }) => pathname === `/api/v1/${path}`,
      (request) => request.fulfill({ json }),
    );
  }
}

/** An hour of a route's current traffic, with one spike. */
function historyOf({ id, domain, usage }: RouteUsage, nowMs: number): UsageHistoryView {
  const lines = Object.entries(usage ?? {})
    .filter(([name]) => /PerSecond|latencyP/.test(name))
    .map(([name, value = 0]) => {
      const avg = Array.from({ length: 60 }, (_, step) => (step === 40 ? 5 * value : value));
      return [name, { avg, max: avg }] as const;
    });
  return {
    target: { kind: 'route', id, name: domain },
    fromMs: nowMs - 3_600_000,
    stepMs: 60_000,
    series: Object.fromEntries(lines),
    reserved: {},
    limit: {},
    annotations: [],
  };
}
