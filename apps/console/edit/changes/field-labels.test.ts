import { expect, test } from 'vitest';

import * as model from '@skep/model';

import messages from '../../messages/en/changes.json' with { type: 'json' };
import { entryText } from './entry-text.ts';
import { fieldLabel, labelPaths } from './field-labels.ts';
import { valueText } from './value-text.ts';

const LABELS = new Map(Object.entries(messages.plan.fields));
const labels = (key: string) => LABELS.get(key);

interface Definition {
  readonly type: string;
  readonly shape?: Readonly<Record<string, object>>;
  readonly options?: readonly object[];
  readonly innerType?: object;
  readonly element?: object;
  readonly in?: object;
}

/** Returns the path and the type of every field in a zod schema. */
function fieldsOf(schema: object, path = ''): (readonly [path: string, type: string])[] {
  const { def } = schema as { readonly def: Definition };
  if (def.shape !== undefined) {
    return Object.entries(def.shape).flatMap(([key, field]) =>
      fieldsOf(field, path === '' ? key : `${path}.${key}`),
    );
  }
  const inner = def.options ?? [def.innerType ?? def.element ?? def.in ?? []].flat();
  return inner.length === 0 ? [[path, def.type]] : inner.flatMap((each) => fieldsOf(each, path));
}

const SPECS = [model.ServiceSpec, model.NetworkSpec, model.NodeSpec, model.SecretSpec, model.ClusterSpec];
const AUDITED = [
  model.Cluster,
  model.User,
  model.ApiToken,
  model.Login,
  model.Project,
  model.Stack,
  model.Volume,
  model.Certificate,
];
/** The audit log omits these fields, and shows nothing inside the others. */
const OMITTED =
  /^(?:id|version|createdAtMs|updatedAtMs|changedFrom|signedInAtMs|mayEnrollUntilMs|deployedAtMs|deployedBy|copies|releases|admissions)\b/;
const EXPANDED =
  /^(?:spec|sso|failover|logDriver|logRetention|alertThresholds|systemReserved|proxy|dockerListener|silences|heartbeat|audit|git|credentials|bindings|shares|quota|vault|bundle)\./;
const OPAQUE = /^(audit\.destinations|git\.(?!previews|owner)\w+|git\.previews\.(?!seed|forge|owner)\w+)\..*/;

const FIELDS = [
  ...SPECS.flatMap((schema) => fieldsOf(schema)),
  ...AUDITED.flatMap((schema) => fieldsOf(schema))
    .filter(([path]) => !OMITTED.test(path))
    .map(([path, type]) => {
      const shown = EXPANDED.test(path) ? path.replace(OPAQUE, '$1') : path.replace(/\..*/, '');
      return [shown, shown === path ? type : 'object'] as const;
    }),
];

test('every field of a spec or of an audited object has a label', () => {
  const marked = (key: string) => (LABELS.has(key) ? '✓' : undefined);
  const unlabelled = FIELDS.flatMap(([path]) => fieldLabel(path, marked).split(' › ')).filter(
    (part) => part !== '✓',
  );
  expect(FIELDS.length).toBeGreaterThan(300);
  expect([...new Set(unlabelled)].join()).toBe('');
});

/** Numbers that are counts, ports or weights, or whose label has the unit. */
const UNITLESS = new Set(
  `retries soft hard count cpuShares memorySwappiness oomScoreAdj blkioWeight perSecond pids value maxAttempts
  maxReplicasPerNode forceUpdate replicas maxConcurrent totalCompletions parallelism targetPort publishedPort
  taskHistoryRetentionLimit snapshotInterval keepOldSnapshots logEntriesForSlowFollowers electionTick heartbeatTick
  subnetPrefixLength dataPathPort networkKeyGeneration caForceRotate httpPort httpsPort port tasks publishedPorts
  concurrent revision maxCount`.split(/\s+/),
);

test('every number has a unit, unless it is listed as having none', () => {
  const bare = FIELDS.filter(([path, type]) => type === 'number' && valueText(path, 12) === '12')
    .map(([path]) => path)
    .filter((path) => !UNITLESS.has(path.replace(/.*\./, '')));
  expect([...new Set(bare)].join()).toBe('');
});

test.each([
  ['mode.replicas', 'Replicas'],
  ['labels.com.example.team', 'Labels com.example.team'],
  ['task.container.secrets[0].version', 'Secrets #1 › Version'],
  ['spec.task.container.healthcheck.startPeriodNs', 'Health check › Start period'],
  ['task.resources.limits.nanoCpus', 'CPU limit'],
  ['task.container.laterFieldMs', 'later field'],
])('labels %s as %s', (path, label) => {
  expect(fieldLabel(path, labels)).toBe(label);
});

test.each([
  ['logRetention.periodMs 604800000 -> 259200000', 'Log retention › Period 7d → 3d'],
  [
    'update.delayNs unset -> 10000000000, update.order',
    'Update policy › Delay – → 10s, Update policy › Order',
  ],
  ['to revision 3: task.container.image update -> name', 'to revision 3: Image update → name'],
  ['labels.teamNs, pinDigests true -> false', 'Labels teamNs, Digest pinning yes → no'],
  ['image update', 'image update'],
  ['worker-1, shop.example.com', 'worker-1, shop.example.com'],
])('labels the paths in the audit detail "%s"', (detail, expected) => {
  expect(labelPaths(detail, labels)).toBe(expected);
});

test("a user's key has no unit and no label", () => {
  expect(entryText('labels.delayMs', '5000', labels)).toBe('5000');
  expect(entryText('labels', { name: 'a', delayMs: '5000' }, labels)).toBe('name: a, delayMs: 5000');
});
