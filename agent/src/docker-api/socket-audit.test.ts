import { expect, onTestFinished, test } from 'vitest';

import type { AuditedRequest } from '../audit/audit-spool.ts';
import { Harness } from './testing/harness.ts';

test('records changes and exec with the Unix user, and neither reads nor arguments', async () => {
  const harness = await Harness.start();
  onTestFinished(() => harness.stop());
  const recorded: AuditedRequest[] = [];
  const headers: string[] = [];
  const withCredentials = (sent: object) => {
    headers.push(...Object.keys(sent));
    return harness.swarm;
  };
  Object.assign(harness.context, {
    audit: {
      spool: { record: (request: AuditedRequest) => recorded.push(request) },
      swarm: { withCredentials },
    },
  });
  const body = {
    Image: 'busybox',
    Cmd: ['sleep', '1000'],
    Env: ['KEY=PLANTED'],
    HostConfig: { Privileged: true },
  };
  await harness.call('POST', '/containers/create?name=box', { body });
  await harness.call('POST', '/containers/box/start');
  await harness.call('GET', '/containers/json');
  const { json } = await harness.call('POST', '/containers/box/exec', { body: { Cmd: ['echo', 'PLANTED'] } });
  await harness.call('POST', `/exec/${String(json.Id)}/start`, { body: { Detach: true } });
  await harness.call('DELETE', '/volumes/missing');
  const peer = { uid: process.getuid?.() };
  expect(recorded).toMatchObject([
    {
      peer,
      container: 'box',
      detail: expect.stringMatching(/create\?name=box: image busybox, ID \w+, privileged$/),
    },
    { peer, container: 'box', detail: 'POST /containers/box/start' },
    { peer, container: 'box', action: 'container.exec', detail: 'program echo' },
    { peer, detail: 'DELETE /volumes/missing', isFailed: true },
  ]);
  expect(JSON.stringify(recorded)).not.toContain('PLANTED');
  expect(headers).toEqual(['x-skep-peer']);
});
