import { encodeCbor } from '@skep/kernel';
import { expect, test } from 'vitest';

import { encodeAssignments } from './assignments-frame.ts';
import type { AssignmentChange } from './assignments.ts';
import { encodeFrame } from './frame.ts';

const PUT: AssignmentChange = {
  op: 'put',
  kind: 'peer',
  id: 'n1',
  value: { nodeId: 'n1', hostname: 'host', addr: '10.0.0.1', isReady: true },
};
const REMOVAL: AssignmentChange = { op: 'remove', kind: 'task', id: 't' };

test.each([0, 1, 23, 24, 255, 256, 65_536])(
  '%i pre-encoded changes produce the same frame as encodeFrame',
  (count) => {
    const changes = Array.from({ length: count }, (_, index) => (index === 0 ? PUT : REMOVAL));
    const [put, removal] = [encodeCbor(PUT), encodeCbor(REMOVAL)];
    const encoded = changes.map((change) => (change === PUT ? put : removal));
    for (const head of [
      { mode: 'complete', resultsIn: 's.1' },
      { mode: 'incremental', appliesTo: 's.1', resultsIn: 's.2' },
    ] as const) {
      const expected = encodeFrame({ t: 'assignments', ...head, changes });
      expect(Buffer.compare(encodeAssignments(head, encoded), expected)).toBe(0);
    }
  },
);
