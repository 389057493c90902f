import { expect, test } from 'vitest';

import { addedHostRequirements, hostRequirementsOf } from '../access/host-permissions.ts';
import { ServiceSpec } from '../services/service.ts';
import { logAddressOf } from './log-address.ts';
import { describeLogDriverProblem, logDriverProblem } from './log-drivers.ts';

type Options = Record<string, string>;

test.each<[string, Options]>([
  ['none', { anything: '1' }],
  ['json-file', { 'max-size': '-1', 'max-file': '3', labels: 'a,b', 'env-regex': '(?i)^app_' }],
  ['local', { mode: 'non-blocking', 'max-buffer-size': '4m' }],
  ['journald', { tag: '{{.ImageName}}/{{index .ContainerLabels "a"}}', 'cache-disabled': 'true' }],
  ['syslog', {}],
  ['syslog', { 'syslog-address': 'tcp+tls://logs.test', 'syslog-facility': '23' }],
  ['fluentd', { 'fluentd-async': 'true', 'fluentd-retry-wait': '500ms' }],
  ['gelf', { 'gelf-address': 'udp://[fd00::1]:12201', 'gelf-compression-level': '-1' }],
])('accepts %s with %o', (name, options) => {
  expect(logDriverProblem({ name, options })).toBeUndefined();
});

test.each<[string, Options, string | undefined, string]>([
  ['splunk', {}, undefined, "no log driver named 'splunk' is registered; use one of fluentd, gelf"],
  ['constructor', {}, undefined, 'no log driver named'],
  ['json-file', { 'max-sise': '1m' }, 'max-sise', 'for json-file log driver; use max-size'],
  ['local', { tag: 'x' }, 'tag', "unknown log opt 'tag' for local log driver"],
  ['json-file', { 'max-size': 'big' }, 'max-size', 'use a size such as 10m'],
  ['json-file', { 'max-file': '0' }, 'max-file', 'use an integer of 1 or more'],
  ['json-file', { mode: 'fast' }, 'mode', 'logging mode not supported: fast; use one of blocking'],
  ['json-file', { 'max-buffer-size': '1m' }, 'max-buffer-size', 'set mode=non-blocking'],
  ['json-file', { 'env-regex': '(' }, 'env-regex', 'use a regular expression'],
  ['json-file', { labels: 'a'.repeat(5000) }, 'labels', 'at most 4096 characters'],
  ['journald', { tag: '{{.Nome}}' }, 'tag', 'use a template'],
  ['syslog', { 'syslog-address': 'logs.test:514' }, 'syslog-address', 'use udp://HOST:PORT'],
  ['syslog', { 'syslog-address': 'unix://log' }, 'syslog-address', 'unix:///PATH'],
  ['syslog', { 'syslog-facility': '24' }, 'syslog-facility', 'from 0 to 23'],
  ['syslog', { 'syslog-tls-key': '/key.pem' }, 'syslog-tls-key', 'set both options'],
  ['gelf', {}, 'gelf-address', 'gelf-address is a required parameter'],
  ['gelf', { 'gelf-address': 'udp://logs.test' }, 'gelf-address', 'use udp://HOST:PORT'],
  [
    'gelf',
    { 'gelf-address': 'tcp://logs.test:1', 'gelf-compression-type': 'gzip' },
    'gelf-compression-type',
    'only valid for UDP',
  ],
])('rejects %s with %o', (name, options, option, text) => {
  const problem = logDriverProblem({ name, options });
  expect(problem?.option).toBe(option);
  expect(problem && describeLogDriverProblem(problem)).toContain(text);
});

test("addresses have Docker's defaults", () => {
  expect(logAddressOf('fluentd')).toEqual({ protocol: 'tcp', host: '127.0.0.1', port: 24_224 });
  expect(logAddressOf('syslog')).toEqual({ protocol: 'unix', path: '/dev/log' });
  expect(logAddressOf('syslog', { 'syslog-address': 'udp://logs.test' })).toMatchObject({ port: 514 });
});

const specWith = (name: string, options: Options): ServiceSpec =>
  ServiceSpec.parse({
    name: 'web',
    mode: { type: 'global' },
    task: { container: { image: 'web' }, logDriver: { name, options } },
  });

test.each<[string, Options, string[]]>([
  ['json-file', {}, []],
  ['gelf', { 'gelf-address': 'udp://logs.test:12201' }, []],
  ['gelf', { 'gelf-address': 'udp://127.1:12201' }, ['host.network']],
  ['gelf', { 'gelf-address': 'tcp://[::1%lo]:12201' }, ['host.network']],
  ['fluentd', {}, ['host.network']],
  ['fluentd', { 'fluentd-address': ':24224' }, ['host.network']],
  ['fluentd', { 'fluentd-address': 'unix:///run/fluent.sock' }, ['host.paths']],
  ['journald', {}, ['host.paths']],
  ['syslog', {}, ['host.paths']],
  ['syslog', { 'syslog-address': 'tcp+tls://logs.test', 'syslog-tls-ca-cert': '/ca.pem' }, ['host.paths']],
])('%s with %o requires %o', (name, options, rights) => {
  expect(hostRequirementsOf(specWith(name, options)).map(({ right }) => right)).toEqual(rights);
});

test('an update keeps a client certificate only for the same receiver', () => {
  const options = {
    'syslog-address': 'tcp+tls://logs.test',
    'syslog-tls-cert': '/cert.pem',
    'syslog-tls-key': '/key.pem',
  };
  const added = (change: Options) =>
    addedHostRequirements(specWith('syslog', options), specWith('syslog', { ...options, ...change }));
  expect(added({ tag: 'web' })).toEqual([]);
  expect(added({ 'syslog-address': 'tcp+tls://other.test' })).toHaveLength(2);
});
