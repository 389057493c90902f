import { encodeCbor } from '@skep/kernel';
import { expect, test } from 'vitest';

import { AssignmentsAssembler, encodeAssignments } from './assignments-frame.ts';
import { AssignmentsPart, type AssignmentChange, type Assignments } from './assignments.ts';
import { decodeFrame, encodeFrame } from './frame.ts';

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
    const encode = (change: AssignmentChange) => (change === PUT ? put : removal);
    for (const head of [
      { mode: 'complete', resultsIn: 's.1' },
      { mode: 'incremental', appliesTo: 's.1', resultsIn: 's.2' },
    ] as const) {
      const expected = encodeFrame({ t: 'assignments', ...head, changes });
      const frames = [...encodeAssignments({ ...head, changes }, encode, expected.length)];
      expect(frames.map((frame) => Buffer.compare(frame, expected))).toEqual([0]);
    }
  },
);

test('parts of any size give the update back, after the last one', () => {
  const update: Assignments = {
    t: 'assignments',
    mode: 'complete',
    resultsIn: 's.1',
    changes: [PUT, REMOVAL],
  };
  const { length } = encodeFrame(update);
  const assembler = new AssignmentsAssembler();
  for (let partBytes = 1; partBytes < length; partBytes += 1) {
    const results = [...encodeAssignments(update, encodeCbor, partBytes)].map((frame) =>
      assembler.add(decodeFrame(AssignmentsPart, frame)),
    );
    expect(results).toEqual([...Array.from({ length: Math.ceil(length / partBytes) - 1 }), update]);
  }
});

test('an update is rejected when its parts exceed 1 GiB', () => {
  const assembler = new AssignmentsAssembler();
  const part = { t: 'assignmentsPart', data: new Uint8Array(2 ** 20), isLast: false } as const;
  for (let count = 0; count < 1024; count += 1) {
    assembler.add(part);
  }
  expect(() => assembler.add(part)).toThrow('exceed 1 GiB');
});
