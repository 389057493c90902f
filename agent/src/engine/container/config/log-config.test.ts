import { expect, test } from 'vitest';

import { logAttributes, logTag, type LoggedContainer } from '../../api/log-attributes.ts';
import {
  checkLogAttributes,
  resolveLogging,
  withDefaultLogging,
  withUsableLogAttributes,
} from './log-config.ts';

const defaults = { driver: 'syslog', options: { tag: 'node', 'cache-max-file': '2' } };

test.each([
  [undefined, defaults],
  [{ options: { tag: 'own' } }, { driver: 'syslog', options: { tag: 'own', 'cache-max-file': '2' } }],
  [{ driver: 'journald' }, { driver: 'journald', options: { 'cache-max-file': '2' } }],
])("applies the node's defaults to %o", (requested, resolved) => {
  expect(resolveLogging(requested, defaults)).toEqual(resolved);
});

test("another receiver does not get the node's client certificate", () => {
  const files = { 'syslog-tls-cert': '/cert.pem', 'syslog-tls-key': '/key.pem' };
  const node = { driver: 'syslog', options: { 'syslog-address': 'tcp+tls://logs.test', ...files } };
  const options = { 'syslog-address': 'tcp+tls://other.test' };
  expect(resolveLogging({ options }, node).options).toEqual(options);
  expect(resolveLogging({ options: { tag: 'web' } }, node).options).toMatchObject(files);
});

test("the node's default driver takes precedence over the cluster's", () => {
  const clusterLogDriver = { name: 'json-file', options: { 'max-size': '1m' } };
  const driverWith = (logging: typeof defaults | undefined) =>
    withDefaultLogging({ image: 'web' }, { logging, clusterLogDriver }).logging;
  expect(driverWith(defaults)).toEqual(defaults);
  expect(driverWith(undefined)).toEqual({ driver: 'json-file', options: { 'max-size': '1m' } });
});

test("rejects an option with Docker's message, and with the remedy in the field", () => {
  expect(() => resolveLogging({ options: { max_size: '1m' } })).toThrow(
    expect.objectContaining({
      message: "unknown log opt 'max_size' for json-file log driver",
      fields: [
        {
          path: 'logging.options.max_size',
          code: 'invalid',
          message: expect.stringMatching(/use max-size$/),
        },
      ],
    }),
  );
});

const container = (options: Record<string, string>, env = ['A=1=2', 'B=3', 'UNSET']): LoggedContainer => ({
  id: 'c'.repeat(64),
  name: 'web',
  imageId: `sha256:${'d'.repeat(64)}`,
  createdAtMs: 0,
  config: { image: 'shop/web:1', logging: { options } },
  effective: { env, labels: { A: 'label', team: 'x' }, entrypoint: ['sh'], cmd: ['-c', 'true'] },
});

test('selects labels and variables by name and by pattern', () => {
  expect(logAttributes(container({ labels: 'A', 'labels-regex': '(?i)^TE', env: 'A,UNSET' }))).toEqual({
    A: '1=2',
    team: 'x',
  });
});

test.each([
  ['', 'cccccccccccc'],
  ['{{.DaemonName}}/{{.Name}}/{{.ImageID}}', 'docker/web/dddddddddddd'],
  ['{{with split .ImageName ":"}}{{join . "_"}}{{end}}', 'shop/web_1'],
  ['{{index .ContainerLabels "team"}} {{.Command}}', 'x sh -c true'],
])('expands the tag %j', (tag, expanded) => {
  expect(logTag(container({ tag }))).toBe(expanded);
});

test('rejects a pattern that would block the engine, and attributes that fit no datagram', () => {
  const slow = container({ 'env-regex': '^(a|a)*$' }, [`${'a'.repeat(60)}b=1`]);
  expect(() => checkLogAttributes(slow)).toThrow('too slow to match');
  const large = container({ env: 'A' }, [`A=${'x'.repeat(40_000)}`]);
  expect(() => checkLogAttributes(large)).toThrow('more than 32 KiB');
});

test('rejects a tag that would block the engine', () => {
  const tag = `{{$s := printf "%1000s" "x"}}${'{{$s = print $s $s}}'.repeat(11)}{{range 500}}{{$t := split $s ""}}{{end}}`;
  expect(() => checkLogAttributes(container({ tag }))).toThrow('log option tag: too much text');
  expect(() => checkLogAttributes(container({ tag: '{{range 9999999}}{{end}}' }))).toThrow('too many');
});

const labels = { 'com.docker.swarm.task.id': 't1' };

test.each<Record<string, string>>([
  { 'max-buffer-size': '4m' },
  { mode: 'async', 'max-buffer-size': '4m' },
  { compress: 'yes', tag: '{{.Service.Name}}', 'env-regex': '(' },
])('only a task starts without the options %j', (invalid) => {
  const logging = { driver: 'json-file', options: { 'max-size': '1m', ...invalid } };
  const node = { logging: undefined, clusterLogDriver: undefined };
  expect(withDefaultLogging({ image: 'web', labels, logging }, node).logging?.options).toEqual({
    'max-size': '1m',
  });
  expect(() => withDefaultLogging({ image: 'web', logging }, node)).toThrow(/log/);
});

test('a task starts without attributes that are too large', () => {
  const config = { image: 'web', labels, logging: { driver: 'json-file', options: { env: 'A' } } };
  const result = withUsableLogAttributes({ ...container({}, [`A=${'x'.repeat(40_000)}`]), config });
  expect([result.config.logging?.options, result.warnings.length]).toEqual([{}, 1]);
});
