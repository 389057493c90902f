import { expect, test } from 'vitest';

import { execEndAudit } from './exec-audit.ts';

const task = { id: 't1', nodeId: 'n1', serviceName: 'web', slot: 2 };
const reporter = { nodeId: 'n1', node: 'worker-1' };
const ended = { t: 'shellEnded', taskId: 't1', ownerName: 'user:ada', why: 'exit', exitCode: 3 } as const;

test('records the owner of an exec session and how it ended', () => {
  expect(execEndAudit(ended, { ...reporter, task })).toMatchObject({
    target: { name: 'web.2' },
    detail: 'exec session of user:ada ended: exit code 3',
  });
  expect(execEndAudit({ ...ended, why: 'left' }, { ...reporter, task })?.detail).toMatch(
    /no client reconnected/,
  );
});

test("ignores a report about another node's task", () => {
  expect(execEndAudit(ended, { nodeId: 'n2', node: 'worker-2', task })).toBeUndefined();
  expect(execEndAudit(ended, { ...reporter, task: undefined })).toBeUndefined();
});

test('names the container and node for a standalone container', () => {
  const { taskId: _task, ...rest } = ended;
  expect(execEndAudit({ ...rest, container: 'db' }, { ...reporter, task: undefined })).toEqual({
    action: 'container.execEnd',
    target: { kind: 'container', name: 'db' },
    detail: 'on worker-1: exec session of user:ada ended: exit code 3',
    detailParts: [
      { code: 'onNode', params: { what: 'worker-1' } },
      { code: 'text', params: { what: 'exec session of user:ada ended: exit code 3' } },
    ],
  });
});

test('does not name a one-off task as a replica', () => {
  const oneOff = { serviceId: 's1', actor: { name: 'user:ada', from: '', via: 'cli' } } as const;
  expect(execEndAudit(ended, { ...reporter, task: { ...task, oneOff } })?.target.name).toBe('web.run');
});
