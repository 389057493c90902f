import { expect, test } from 'vitest';

import type { PreviewHealth } from '@skep/model';

import type { CheckResult, ClusterState } from '../check.ts';
import { keyOf } from '../finding.ts';
import { checkPreviews } from './previews.ts';

function check(health: PreviewHealth | undefined): CheckResult {
  const stack = { id: 'x7k2', name: 'wiki', git: { previews: {} } };
  const tx = { list: (kind: string) => (kind === 'stack' ? [stack] : []), byName: () => stack };
  return checkPreviews({ tx, previewHealthOf: () => health, nowMs: 1 } as unknown as ClusterState);
}

const KEY = 'stack:wiki:preview.serverFailing';

test('the key of a finding has the name of the stack, by which its alert is resolved', () => {
  const { findings } = check({ error: { message: 'connection refused', sinceMs: 1 } });
  expect(findings.map(keyOf)).toEqual([KEY]);
});

test('the alert stays open until a new leader has polled the Git server', () => {
  expect(check(undefined)).toMatchObject({ findings: [], unsettled: [KEY], isIncomplete: true });
  expect(check({ checkedAtMs: 1 })).toMatchObject({ findings: [], unsettled: [], isIncomplete: false });
});
