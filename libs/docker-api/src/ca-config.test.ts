import { expect, test } from 'vitest';

import { caChangeOf, externalCasToDocker } from './ca-config.ts';

const CLUSTER = { ca: { certificatePem: 'OLD\n', externalUrls: ['https://old.test'] }, caForceRotate: 2 };
const REPEATED = { ExternalCAs: externalCasToDocker(CLUSTER), ForceRotate: 2 };
const external = (CACert?: string) => [{ Protocol: 'cfssl', URL: 'https://new.test', CACert }];

test.each([
  ['the spec as it was returned', REPEATED, undefined],
  ['no CA settings', {}, undefined],
  ['another counter', { ...REPEATED, ForceRotate: 3 }, {}],
  [
    'a root with its key',
    { ...REPEATED, SigningCACert: 'NEW', SigningCAKey: 'KEY' },
    { certificatePem: 'NEW', keyPem: 'KEY' },
  ],
  [
    'a root with an external CA',
    { SigningCACert: 'NEW\n', ExternalCAs: external('NEW\r\n') },
    { certificatePem: 'NEW\n', externalUrls: ['https://new.test'] },
  ],
  [
    'another URL',
    { ExternalCAs: external() },
    { certificatePem: 'OLD\n', externalUrls: ['https://new.test'] },
  ],
])('converts an update with %s', (_, config, change) => {
  expect(caChangeOf(config, CLUSTER)).toEqual(change);
});

test.each([
  [{ SigningCAKey: 'KEY' }, 'the signing CA cert must also be provided'],
  [{ ExternalCAs: [{ Protocol: 'acme' }] }, 'invalid protocol "acme"'],
  [{ ExternalCAs: [...external('A'), ...external('B')] }, 'the same root certificate'],
])('rejects %j', (config, message) => {
  expect(() => caChangeOf(config, CLUSTER)).toThrow(message);
});
