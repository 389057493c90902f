import { expect, test } from 'vitest';

import { encodeCbor } from '@skep/kernel';

import { ManagerMessage, decodeFrame } from './index.ts';

test('an unknown host request is a valid frame, so it does not end the session', () => {
  const open = { kind: 'host', question: { ask: 'imageVolumes', image: 'db', logins: [] } };
  expect(decodeFrame(ManagerMessage, encodeCbor({ t: 'open', streamId: 1, open }))).toMatchObject({
    open: { question: { ask: 'unknown' } },
  });
});
