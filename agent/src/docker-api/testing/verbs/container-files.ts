import { buildTar } from '@skep/oci/testing';

import { CLIENT_ERROR, create, exec, run, shell, start } from './container-steps.ts';
import type { Scenario } from './scenario.ts';
import { valueAt, type VerbResponse } from './session.ts';

const FILE = buildTar([{ path: 'file', type: 'file', content: 'a', uid: 7, gid: 8 }]);

function pathStat({ headers }: VerbResponse): unknown {
  const stat: unknown = JSON.parse(
    Buffer.from(String(headers['x-docker-container-path-stat']), 'base64').toString(),
  );
  return ['name', 'mode', 'linkTarget'].map((field) => valueAt(stat, field));
}

function changes({ json }: VerbResponse): string[] {
  return ((json ?? []) as { Path: string; Kind: number }[])
    .map(({ Path, Kind }) => `${Path} ${'CAD'.charAt(Kind)}`)
    .toSorted();
}

export const FILE_SCENARIOS: readonly Scenario[] = [
  {
    name: 'diff',
    run: async (session) => {
      const bodies = {
        files: shell('touch /tmp/a; rm /bin/vi; chmod 600 /etc/group; mkdir -p /a/b; mv /usr /moved'),
        recreated: shell('rm -r /var; mkdir -p /var/new'),
        mounts: {
          ...shell('touch /data/deep/a'),
          Volumes: { '/data/deep': {}, '/var/www': {}, '/usr/new': {} },
          HostConfig: { Tmpfs: { '/scratch': '' } },
        },
        workdir: { Cmd: ['true'], WorkingDir: '/home/new' },
      };
      for (const [name, body] of Object.entries(bodies)) {
        await run(session, name, body);
        await session.observe(name, `GET /containers/${name}/changes`, { select: changes });
      }
    },
  },
  {
    name: 'archives',
    differences: [
      {
        labels: ['put /etc/passwd'],
        skep: [400, 'extraction point is not a directory'],
        reason: CLIENT_ERROR,
      },
      {
        labels: ['put /tmp&copyUIDGID=1'],
        skep: [200],
        reason: 'dockerd 26.1 fails to look up the user in an image without getent.',
      },
      {
        labels: ['owners'],
        skep: '7:8\n33:33\n',
        reason: 'dockerd 26.1 fails to look up the user in an image without getent.',
      },
      { labels: ['file over directory'], skep: [400], reason: CLIENT_ERROR },
      {
        labels: ['created, read-only root: put /tmp'],
        skep: [200],
        reason: 'Released versions allow this before the start.',
      },
      {
        labels: ['created, read-only root: put /ro'],
        skep: [403, 'mounted volume is marked read-only'],
        reason: CLIENT_ERROR,
      },
      {
        labels: ['running, read-only root: put /tmp'],
        skep: [403, '/tmp is on a read-only mount of the container'],
        reason: CLIENT_ERROR,
      },
      {
        labels: ['running, read-only root: put /ro'],
        skep: [403, '/ro is on a read-only mount of the container'],
        reason: CLIENT_ERROR,
      },
    ],
    run: async (session) => {
      await start(session, 'live', { User: '33' });
      await exec(session, 'live', {
        User: '0',
        ...shell('ln -s etc /link; ln -s gone /broken; touch /suid; chmod 6755 /suid'),
      });
      for (const path of [
        '/',
        '/tmp',
        'etc/passwd',
        '/etc/.',
        '/link',
        '/link/',
        '/broken',
        '/suid',
        '/missing',
        '',
      ]) {
        await session.observe(`stat ${path}`, `HEAD /containers/live/archive?path=${path}`, {
          select: pathStat,
        });
      }
      await session.observe('get missing', 'GET /containers/live/archive?path=/missing');
      for (const path of ['/missing', '/etc/passwd', '/link', '/tmp&copyUIDGID=1']) {
        await session.observe(`put ${path}`, `PUT /containers/live/archive?path=${path}`, { body: FILE });
      }
      session.note('owners', await exec(session, 'live', shell('stat -c %u:%g /etc/file /tmp/file')));
      await session.observe(
        'file over directory',
        'PUT /containers/live/archive?path=/&noOverwriteDirNonDir=1',
        { body: buildTar([{ path: 'var', type: 'file' }]), ignoreMessage: true },
      );
      await create(session, 'locked', {
        HostConfig: { ReadonlyRootfs: true, Binds: ['one:/rw', 'two:/ro:ro'] },
      });
      for (const state of ['created', 'running']) {
        for (const path of ['/tmp', '/rw', '/ro']) {
          await session.observe(
            `${state}, read-only root: put ${path}`,
            `PUT /containers/locked/archive?path=${path}`,
            { body: FILE },
          );
        }
        await session.must('POST /containers/locked/start');
      }
    },
  },
];
