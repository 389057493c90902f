import { WORDING, create, inspect, run, shell, sortedAt } from './container-steps.ts';
import type { Scenario } from './scenario.ts';
import { filterQuery } from './session.ts';

const TMPFS = { type: 'tmpfs', device: 'tmpfs' };
const CREATES: Readonly<Record<string, object>> = {
  anonymous: {},
  named: { Name: 'data', Labels: { a: '1' } },
  'again with other labels': { Name: 'data', Labels: { a: '2' } },
  'again with other options': { Name: 'data', DriverOpts: TMPFS },
  options: { Name: 'memory', Driver: 'local', DriverOpts: { ...TMPFS, o: 'size=1m' } },
  'short name': { Name: 'a' },
  'invalid name': { Name: 'a/b' },
  'unknown option': { Name: 'bad', DriverOpts: { bad: '1' } },
  'type without device': { Name: 'bad', DriverOpts: { type: 'tmpfs' } },
  quota: { Name: 'bad', DriverOpts: { size: '1m' } },
};
const FIELDS = ['Name', 'Driver', 'Labels', 'Options', 'Scope', 'CreatedAt'];

export const VOLUME_SCENARIOS: readonly Scenario[] = [
  {
    name: 'create, inspect and remove',
    differences: [
      {
        labels: ['again with other options'],
        skep: [
          409,
          'create data: volume data already exists with other options; remove it first or use another name',
        ],
        reason: 'dockerd ignores the options, so data would go to the wrong storage.',
      },
    ],
    run: async (session) => {
      for (const [label, body] of Object.entries(CREATES)) {
        await session.observe(label, 'POST /volumes/create', { body, select: FIELDS });
      }
      await create(session, 'user', { HostConfig: { Binds: ['used:/a'] } });
      for (const name of ['missing', 'data', 'used']) {
        await session.observe(`inspect ${name}`, `GET /volumes/${name}`, { select: FIELDS });
        await session.observe(`remove ${name}`, `DELETE /volumes/${name}`);
        await session.observe(`force ${name}`, `DELETE /volumes/${name}?force=1`);
      }
    },
  },
  {
    name: 'prune',
    differences: [
      {
        labels: ['list {"dangling":["bad"]}'],
        skep: [400, "invalid filter 'dangling=bad'"],
        reason: WORDING,
      },
    ],
    run: async (session) => {
      for (const body of [
        {},
        { Name: 'one', Labels: { a: '1' } },
        { Name: 'two', Labels: { a: '2' } },
        { Name: 'plain' },
      ]) {
        await session.must('POST /volumes/create', body);
      }
      await create(session, 'user', { HostConfig: { Binds: ['used:/a'] } });
      const lists = [
        { dangling: ['1'] },
        { dangling: ['false'] },
        { dangling: ['bad'] },
        { name: ['^o', 'wo'] },
        { label: ['a', 'a=1'] },
        { driver: ['loc'] },
        { driver: ['other'] },
        { bad: ['1'] },
      ];
      for (const filters of lists) {
        await session.observe(`list ${JSON.stringify(filters)}`, `GET /volumes?${filterQuery(filters)}`, {
          select: sortedAt('Volumes.*.Name'),
        });
      }
      const all = ['true'];
      for (const filters of [
        { until: ['1h'] },
        { label: ['a'] },
        {},
        { all, label: ['a=1'] },
        { all, 'label!': ['a'] },
      ]) {
        await session.observe(
          `prune ${JSON.stringify(filters)}`,
          `POST /volumes/prune?${filterQuery(filters)}`,
          { select: [''] },
        );
      }
      await session.observe('prune before API 1.42', 'POST /v1.41/volumes/prune', { select: [''] });
    },
  },
  {
    name: 'volumes of containers',
    differences: [
      {
        labels: ['after removing heir', 'after removing writer'],
        skep: [200, { 'Volumes.length': 3 }],
        reason: 'A container never removes an inherited volume. A prune does.',
      },
    ],
    run: async (session) => {
      const Binds = ['copied:/var', 'empty:/usr:nocopy'];
      session.note(
        'copy',
        await run(session, 'writer', { ...shell('touch /var/www/a; ls /var /usr'), HostConfig: { Binds } }),
      );
      const Mounts = [
        { Type: 'volume', Source: 'copied', Target: '/sub', VolumeOptions: { Subpath: 'www' } },
      ];
      await create(session, 'source', {
        Volumes: { '/anonymous': {} },
        HostConfig: { Mounts, Binds: ['empty:/usr:nocopy'] },
      });
      session.note(
        'volumes-from',
        await run(session, 'heir', {
          ...shell('ls /sub /usr; touch /sub/b'),
          HostConfig: { VolumesFrom: ['source:ro'] },
        }),
      );
      session.note('inherited access', await inspect(session, 'heir', 'Mounts.*.RW'));
      for (const name of ['source', 'heir', 'writer']) {
        await session.must(`DELETE /containers/${name}?v=1`);
        await session.observe(`after removing ${name}`, 'GET /volumes', { select: ['Volumes.length'] });
      }
    },
  },
];
