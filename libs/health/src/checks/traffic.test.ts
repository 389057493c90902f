import { expect, test } from 'vitest';

import { STACK_LABEL, type Service, type StagedUpdate } from '@skep/model';
import { explainReason } from '@skep/reasons';
import { LANGUAGES } from '@skep/reasons/languages';
import { Store, type WriteTx } from '@skep/store';

import type { CheckResult, ClusterState } from '../check.ts';
import { checkCanaries, checkSleep } from './traffic.ts';

const DOMAIN = { 'skep.domain': 'web.example', 'skep.domain.port': '80' };
const SLEEP = { 'skep.sleep': '1m', [STACK_LABEL]: 'shop' };

const specOf = (name: string, labels = {}): Service['spec'] => ({
  name,
  labels,
  mode: { type: 'replicated', replicas: 1 },
  task: { container: { image: 'app' } },
});

/** Returns the headlines. A parameter that is missing would replace one with the message of an unknown error. */
const headlinesOf = ({ findings }: CheckResult, language: keyof typeof LANGUAGES = 'en'): string[] =>
  findings.map(({ reason }) => explainReason(reason, { texts: LANGUAGES[language], time: String }).headline);

function checkCanary(stage: Partial<StagedUpdate>): CheckResult {
  const stagedUpdate = { strategy: 'canary', specVersion: 2, weight: 10, sinceMs: 5, ...stage };
  const service = { id: 'web', spec: specOf('web'), specVersion: 2, stagedUpdate };
  return checkCanaries({ services: [{ service }] } as unknown as ClusterState);
}

test('a canary that waits for traffic is a warning, with a message in each language', () => {
  const result = checkCanary({ waitsFor: 'traffic' });
  expect(result.findings).toMatchObject([{ severity: 'warning', subject: { name: 'web' } }]);
  expect(headlinesOf(result)).toEqual([expect.stringContaining('The canary of web stays at 10%')]);
  expect(headlinesOf(result, 'fr')).toEqual([expect.stringContaining('Le canary de web reste à 10')]);
});

test.each<[Partial<StagedUpdate>, number]>([
  [{ waitsFor: 'duration' }, 1],
  [{ waitsFor: 'promotion' }, 1],
  [{ waitsFor: 'traffic', specVersion: 1 }, 0],
  [{ waitsFor: 'cleanup', weight: 100 }, 0],
])('a staged update with %j is no finding', (stage, checked) => {
  expect(checkCanary(stage)).toEqual({ checked, findings: [] });
});

function checkStack(labels: Readonly<Record<string, object>>, prepare?: (tx: WriteTx) => void): CheckResult {
  const check = (tx: WriteTx): CheckResult => {
    for (const [name, each] of Object.entries(labels)) {
      tx.create('service', { id: name, spec: specOf(name, each), specVersion: 1 });
    }
    prepare?.(tx);
    return checkSleep({ tx } as unknown as ClusterState);
  };
  return new Store().plan(check, { nowMs: 1 }).value;
}

test('a stack can sleep only if a service with a domain has the label', () => {
  expect(checkStack({ web: { ...DOMAIN, ...SLEEP }, db: SLEEP })).toEqual({ checked: 1, findings: [] });
  const result = checkStack({ web: { ...DOMAIN, [STACK_LABEL]: 'shop' }, db: SLEEP });
  expect(result.findings).toMatchObject([{ severity: 'info' }]);
  expect(headlinesOf(result)).toEqual([expect.stringContaining('db never sleeps, because no service')]);
});
