import fc from 'fast-check';
import { expect, test } from 'vitest';

import { ServiceDirectory } from '../state/service-directory.ts';
import { completeUpdate } from '../state/state.ts';
import { randomInput } from '../testing/random-inputs.ts';
import { decideDns } from './dns-answer.ts';
import { buildNameIndex, type NameIndex } from './dns-names.ts';
import { lazyNameIndex } from './lazy-names.ts';

const NAMES = [
  'web',
  'db',
  'www',
  'web-alias',
  'primary',
  'c0',
  'web.1.e0',
  'box.2.e1',
  'web.0.t0',
  'example.com',
];
const QUESTIONS = [
  ...NAMES.flatMap((name) => [name, `tasks.${name}`, `1.${name}`, `${name}.back`]).map((name) => ({
    name,
    type: 'A',
  })),
  ...NAMES.map((name) => ({ name, type: 'AAAA' })),
  ...[2, 3, 11, 12, 13, 14].map((host) => ({ name: `${host}.1.0.10.in-addr.arpa`, type: 'PTR' })),
];

function answers(index: NameIndex): string[] {
  const attachments = [{ networkId: 'front', address: '10.0.1.11' }, { networkId: 'back' }];
  return QUESTIONS.map(
    (question) =>
      `${question.name} ${JSON.stringify(decideDns(question, { index, attachments, rotation: 0 }))}`,
  );
}

test('the lazy index gives the answers of the complete one', () => {
  fc.assert(
    fc.property(randomInput, (random) => {
      // A starting task that sends a query is attached to the networks of its endpoints.
      const containers = random.containers.map((container) => ({
        ...container,
        isStarting:
          container.isStarting === true &&
          container.attachments.some(({ networkId }) => networkId === 'front'),
      }));
      const input = { ...random, containers };
      const directory = new ServiceDirectory();
      directory.apply(completeUpdate(input.cluster!));
      expect(answers(lazyNameIndex({ ...input, cluster: input.cluster, directory }))).toEqual(
        answers(buildNameIndex(input)),
      );
    }),
    { numRuns: 60 },
  );
});
