import fc from 'fast-check';
import { expect, test } from 'vitest';

import { assignment, endpoint, owner } from '../testing/assignments.ts';
import type { ProxyAssignment } from './proxy-input.ts';
import { planProxy, wantsReload } from './proxy-plan.ts';
import { ERROR_STATUSES } from './route-texts.ts';

const listeners = { http: { port: 80, hasIpv6: true }, https: { port: 443, hasIpv6: true } };
const web = owner('web', { '': 'a.test' });
const serversOf = (parts: Partial<ProxyAssignment>) =>
  Object.values(planProxy(assignment({ owners: [web], ...parts }), listeners).plan.servers).flatMap((each) =>
    Object.values(each),
  );

test('no text of a route reaches the configuration, or breaks a line of the map', () => {
  const behindProxy = { ...assignment().settings, trustedProxies: ['invalid'] };
  const reference = planProxy(assignment({ owners: [web], settings: behindProxy }), listeners).plan;
  const text = fc.string({
    unit: fc.constantFrom('a', '.', '/', ' ', '\n', '\r', '#', ';', '"', '\\', '%[', '\0'),
  });
  fc.assert(
    fc.property(text, text, (host, other) => {
      const route = {
        ...web.routes[0]!,
        domains: [{ host, path: other }],
        redirectFrom: [other],
        stripPrefix: true,
        hsts: other,
        requestHeaders: { [host]: other },
        removeResponseHeaders: [other],
        corsOrigins: [other],
        maintenance: true,
        maintenanceAllow: [other],
        errorPage: other,
        forwardAuth: host,
        forwardAuthPath: other,
        forwardAuthHeaders: [other],
      };
      const owners = [{ ...web, routes: [{ ...route, allow: [other], basicAuth: other }] }];
      const settings = { httpPort: 80, httpsPort: 443, trustedProxies: [other], acmeThumbprint: other };
      const { plan, lists } = planProxy(assignment({ owners, settings }), listeners, reference);
      expect(plan.frontends).toBe(reference.frontends);
      expect([...plan.map, ...lists.lines()].filter((line) => !/^[^\s#;]+ [^\s#;]+$/.test(line))).toEqual([]);
    }),
    { seed: 64 },
  );
});

test('reloads a proxy of an earlier version, which has no backends for compression', () => {
  const { plan } = planProxy(assignment(), listeners);
  const older = JSON.parse(JSON.stringify(plan).replace(/"gzip":\d+,/g, '')) as typeof plan;
  const owners = [owner('web', { '': 'a.test', '.compress': 'true' })];
  const next = planProxy(assignment({ owners }), listeners, older);
  expect([next.needsReload, next.plan.slots.byRoute['web']?.backend]).toEqual([true, 'gzip0']);
});

test('a new route never gets the backend of a removed one before a reload', () => {
  const first = planProxy(assignment({ owners: [web] }), listeners).plan;
  const second = planProxy(assignment({ owners: [owner('next', { '': 'a.test' })] }), listeners, first);
  expect([second.needsReload, second.plan.slots.byRoute]).toEqual([
    false,
    { next: { backend: 'http1', port: 80 } },
  ]);
  const exhausted = { ...first, slots: { ...first.slots, used: first.slots.capacity } };
  const third = planProxy(assignment({ owners: [owner('next', { '': 'a.test' })] }), listeners, exhausted);
  expect([third.needsReload, third.plan.slots.byRoute]).toEqual([
    true,
    { next: { backend: 'http0', port: 80 } },
  ]);
});

test('uses only serving tasks, and those of nodes that are not ready only if there is no other', () => {
  const peers = [{ nodeId: 'down', hostname: 'down', addr: '192.0.2.2', isReady: false }];
  const [lost, local] = [endpoint('web', '10.0.0.2', 'down'), endpoint('web', '10.0.0.3')];
  const self = { nodeId: 'self', dataPathAddr: '192.0.2.1' };
  expect(serversOf({ peers, self, endpoints: [lost, local] })).toEqual([
    expect.stringMatching(/^10\.0\.0\.3:80 source 192\.0\.2\.1 /),
  ]);
  expect(serversOf({ peers, endpoints: [lost, { ...local, isServing: false }] })).toEqual([
    expect.stringMatching(/^10\.0\.0\.2:80 pool/),
  ]);
});

test('verifies managers, and sends nothing to another host without TLS', () => {
  const managers = [
    { nodeId: 'self', addr: '', apiUrl: 'http://127.0.0.1:8377' },
    { nodeId: 'plain', addr: '', apiUrl: 'http://192.0.2.2:8377' },
    { nodeId: 'secure', addr: '', apiUrl: 'https://[2001:db8::3]:8377' },
    { nodeId: 'old', addr: '' },
  ];
  const peers = managers.map(({ nodeId }) => ({ nodeId, hostname: '', addr: '', isReady: true }));
  expect(serversOf({ owners: [owner('console', { '': 'skep.test' })], managers, peers })).toEqual([
    expect.stringMatching(/^127\.0\.0\.1:8377 (?!.* ssl)/),
    expect.stringMatching(/^\[2001:db8::3\]:8377 .* ssl verify required/),
  ]);
});

test('equal lists are in the map once', () => {
  const planWith = (digests: string[], allow: string) => {
    const owners = Array.from({ length: 50 }, (_, index) => {
      const each = owner(`s${String(index)}`, {
        '': `a.test/${String(index)}`,
        '.basic-auth': 'u',
        '.allow': allow,
      });
      return { ...each, routes: [{ ...each.routes[0]!, usersId: 'u' }] };
    });
    return planProxy(assignment({ owners, users: new Map([['u', { digests }]]) }), listeners);
  };
  const { plan, lists } = planWith(['aa', 'bb'], '192.0.2.0/25');
  expect([plan.map.length, [...lists.lines()].length]).toEqual([50 + 1, ERROR_STATUSES.length + 2 + 8]);
  // Only a change of these lines updates HAProxy.
  expect(planWith(['aa'], '192.0.2.0/25').plan.map).not.toEqual(plan.map);
  expect(planWith(['aa', 'bb'], '192.0.2.0/26').plan.map).not.toEqual(plan.map);
});

test('wants a reload before it runs out of spare backends', () => {
  const first = planProxy(assignment({ owners: [web] }), listeners).plan;
  const many = assignment({
    owners: Array.from({ length: 40 }, (_, index) => owner(`s${index}`, { '': `s${index}.test` })),
  });
  const { plan, needsReload } = planProxy(many, listeners, first);
  expect([needsReload, wantsReload(plan), wantsReload(planProxy(many, listeners).plan)]).toEqual([
    false,
    true,
    false,
  ]);
});
