import { expect, test } from 'vitest';

import { aService } from '../../testing/objects.ts';
import { migrate, oldStore } from '../../testing/previous-release.ts';

const PROFILE = '{"defaultAction":"SCMP_ACT_ALLOW","comment":"é"}';

const specWith = (profile: string) => ({
  ...aService('web').spec,
  task: { container: { image: 'sample', privileges: { seccomp: { mode: 'custom', profile } } } },
});

test.each([
  ['base64', Buffer.from(PROFILE).toString('base64')],
  ['JSON', PROFILE],
])('a seccomp profile that is stored as %s becomes JSON', (_form, stored) => {
  const store = oldStore({
    service: [{ ...aService('web'), spec: specWith(stored), previousSpec: specWith(stored) }],
  });
  migrate(store);
  expect(store.view().get('service', 'web')).toMatchObject({
    spec: specWith(PROFILE),
    previousSpec: specWith(PROFILE),
  });
});
