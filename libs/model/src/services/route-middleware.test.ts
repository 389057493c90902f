import { expect, test } from 'vitest';

import { parseRoutes, routesOf } from './route-labels.ts';

const specOf = (options: Record<string, string>) => ({
  labels: {
    'skep.domain': 'a.test',
    ...Object.fromEntries(Object.entries(options).map(([name, value]) => [`skep.domain.${name}`, value])),
  },
});

test('options that are off leave no trace in the route', () => {
  expect(routesOf(specOf({ hsts: 'false', compress: 'false', maintenance: 'False' }))).toStrictEqual(
    routesOf(specOf({})),
  );
});

test('origins are stored as browsers send them', () => {
  const [route] = routesOf(specOf({ 'cors-origins': 'HTTPS://A.test:443/, http://b.test:443' }));
  expect(route?.corsOrigins).toEqual(['https://a.test', 'http://b.test:443']);
});

test('a page becomes one line with the same meaning', () => {
  const [route] = routesOf(
    specOf({ 'error-page': '<p>a\r\nb<pre\nid=c>d\ne</pre>\n<script>// f\ng()</script>' }),
  );
  expect(route?.errorPage).toBe('<p>a b<pre id=c>d&#10;e</pre> <script>// f\u2028g()</script>');
});

test.each<[Record<string, string>, string]>([
  [{ hsts: '1y' }, 'max-age=SECONDS'],
  [{ hsts: 'max-age=300; includeSubDomains; preload' }, 'preload requires'],
  [{ 'request-header': 'A: b' }, 'did you mean skep.domain.request-header.NAME?'],
  [{ 'request-headers.A': 'b' }, 'request-header'],
  [{ 'request-header.A': 'b\r\nC: d' }, 'one line'],
  [{ 'request-header.A': '' }, 'remove-request-headers'],
  [{ 'request-header.A:b': 'c' }, 'not a header name'],
  [{ 'request-header.A': 'b', 'request-header.a': 'c' }, 'set twice'],
  [{ 'request-header.X-Skep-Proxy-Key': 'b' }, 'the proxy manages'],
  [{ 'response-header.A': 'b'.repeat(4096) }, '4096 bytes'],
  [{ 'remove-request-headers': 'Content_Length' }, 'the proxy manages'],
  [{ 'cors-origins': '*' }, 'not an origin'],
  [{ 'rate-limit': '0/s' }, 'requests per s, m or h'],
  [{ 'rate-limit': '5/d' }, 'requests per s, m or h'],
  [{ 'error-page': './503.html' }, 'not a file name'],
  [{ 'maintenance-page': `<${'é'.repeat(4096)}` }, 'larger than'],
  [{ 'forward-auth': 'http://auth:4180' }, 'a domain of the authentication service'],
  [{ 'forward-auth': 'b.test' }, 'also set forward-auth-path'],
  [{ 'forward-auth-path': '/', 'forward-auth': 'A.test' }, 'cannot authenticate itself'],
  [{ 'forward-auth': 'b.test', 'forward-auth-path': '/a HTTP/1.1' }, 'use a path'],
  [{ 'forward-auth-headers': 'X-User' }, 'set forward-auth'],
  [{ protocol: 'passthrough', maintenance: 'true' }, 'passthrough'],
])('rejects invalid options (%#)', (options, problem) => {
  expect(parseRoutes(specOf(options))).toEqual({
    ok: false,
    label: `skep.domain.${Object.keys(options).at(-1)}`,
    problem: expect.stringContaining(problem),
  });
});
