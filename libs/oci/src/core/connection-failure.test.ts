import { expect, test } from 'vitest';

import { describeConnectionFailure } from './connection-failure.ts';

const failure = (message: string, code?: string): Error => Object.assign(new Error(message), { code });
const registry = { host: 'registry.lan:5000', caDirectory: '/etc/docker/certs.d' };

test.each([
  [
    '402D:error:0A00010B:SSL routines:tls_validate_record_header:wrong version number:../tlsany_meth.c:77:\n',
    'ERR_SSL_WRONG_VERSION_NUMBER',
    'the registry uses plain HTTP; if that is intended, add insecure-registry: [registry.lan:5000] to /etc/skep/swarmd.yaml on each node',
  ],
  [
    'self-signed certificate',
    'DEPTH_ZERO_SELF_SIGNED_CERT',
    'its certificate is signed by an unknown authority (self-signed certificate); copy the CA certificate to /etc/docker/certs.d/registry.lan:5000/ca.crt',
  ],
  [
    'certificate has expired',
    'CERT_HAS_EXPIRED',
    'certificate has expired; check the certificate and the clock of this host',
  ],
  [
    'getaddrinfo ENOTFOUND registry.lan',
    'ENOTFOUND',
    'cannot resolve registry.lan (getaddrinfo ENOTFOUND registry.lan); check the name and the DNS settings of this host',
  ],
  ['connect ECONNREFUSED 10.0.0.9:5000', 'ECONNREFUSED', 'connect ECONNREFUSED 10.0.0.9:5000'],
])('describes %s', (message, code, expected) => {
  expect(describeConnectionFailure(failure(message, code), registry)).toBe(expected);
});

test('reports the first error of an AggregateError', () => {
  const each = [failure('connect ECONNREFUSED ::1:5000'), failure('connect ECONNREFUSED 127.0.0.1:5000')];
  expect(describeConnectionFailure(new AggregateError(each), registry)).toBe('connect ECONNREFUSED ::1:5000');
});
